using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>Rejects its whole command unless a key's stream has a version before the command. It changes nothing.</summary>
/// <param name="Topic">The topic, which need not exist.</param>
/// <param name="Key">The key.</param>
/// <param name="Version">0 fits a key without events.</param>
internal sealed record RequireStreamVersion(string Topic, string Key, long Version) : RuleOperation
{
    public static RequireStreamVersion Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var decoded = new RequireStreamVersion(reader.Text(), reader.Text(), reader.Number());
        return reader.IsAtEnd ? decoded : throw new FormatException("a stream's condition has an unknown part");
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Text(Topic);
        writer.Text(Key);
        writer.Number(Version);
        return writer.Written;
    }

    public override Rejection? Check(RuleContext context) => StreamOperation.Check(context, Topic, Key)
        ?? context.Get<EventStore>().TopicOf(Topic).Keys.Mismatch([new(Key, Version)], "nothing was changed");

    public override OperationResult Apply(RuleContext context) => new StreamChanged(0);
}
