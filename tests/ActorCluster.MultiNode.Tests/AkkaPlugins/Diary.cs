using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

/// <summary>Persists what it is told, and answers with all that it has, or with the failure.</summary>
internal sealed class Diary : ReceivePersistentActor
{
    private readonly List<object> _entries = [];

    public Diary(string id)
    {
        PersistenceId = id;
        Recover<string>(entry => _entries.Add(entry));
        Command<object[]>(entries =>
        {
            Array.ForEach(entries, entry => PersistAsync(entry, _entries.Add));
            DeferAsync(0, _ => Sender.Tell(string.Join(' ', _entries)));
        });
    }

    public override string PersistenceId { get; }

    public static Task<object> WriteAsync(IActorRef diary, params object[] entries) => diary.Ask<object>(entries, App.Patience);

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause);
}

internal sealed record Words(string Text);

/// <summary>Tags an event with its words, and reads it as one event for each word.</summary>
internal sealed class WordsAdapter : IEventAdapter
{
    public string Manifest(object evt) => "v1";

    public object ToJournal(object evt) => new Tagged(evt, ((Words)evt).Text.Split(' '));

    public IEventSequence FromJournal(object evt, string manifest) =>
        EventSequence.Create([.. ((Words)evt).Text.Split(' ').Select(word => $"{word}.{manifest}")]);
}

/// <summary>Without a recipient it cannot be serialized.</summary>
internal sealed record Letter(IActorRef? To);

internal sealed class LetterSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => 4711;

    public override string Manifest(object o) => "letter";

    public override byte[] ToBinary(object obj) => ((Letter)obj).To is { } to && Serialization.GetCurrentTransportInformation() is not null
        ? Encoding.UTF8.GetBytes(Serialization.SerializedActorPath(to))
        : throw new InvalidOperationException("no recipient");

    public override object FromBinary(byte[] bytes, string manifest) =>
        manifest == "letter" && Serialization.GetCurrentTransportInformation() is not null
            ? new Letter(system.Provider.ResolveActorRef(Encoding.UTF8.GetString(bytes)))
            : throw new InvalidOperationException($"no letter: {manifest}");
}
