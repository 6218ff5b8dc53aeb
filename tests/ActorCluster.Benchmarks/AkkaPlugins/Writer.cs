using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Benchmarks.AkkaPlugins;

/// <summary>Persists as many events as it is told: one with Persist, more with PersistAsync. It answers with how many it has.</summary>
internal sealed class Writer : ReceivePersistentActor
{
    private static readonly byte[] Event = System.Security.Cryptography.RandomNumberGenerator.GetBytes(256);

    private long _events;

    public Writer(string id)
    {
        PersistenceId = id;
        Recover<byte[]>(_ => _events++);
        Command<byte[]>(large => Persist(large, _ => Sender.Tell(++_events)));
        Command<int>(count => count == 1, _ => Persist(Event, _ => Sender.Tell(++_events)));
        Command<int>(count =>
        {
            for (var i = 0; i < count; i++)
            {
#pragma warning disable AK1006 // Single writes are what is measured.
                PersistAsync(Event, _ => _events++);
#pragma warning restore AK1006
            }

            DeferAsync(0, _ => Sender.Tell(_events));
        });
    }

    public override string PersistenceId { get; }
}
