using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>Rejects its whole command unless a key's stream has a version before the command. It changes nothing.</summary>
/// <param name="Topic">The topic, which need not exist.</param>
/// <param name="Key">The key.</param>
/// <param name="Version">0 fits a key without events.</param>
internal sealed record RequireStreamVersion(string Topic, string Key, long Version) : RuleOperation
{
    /// <summary>Replaces the version in a conflict. After a read, the same version is another condition.</summary>
    private const long Unread = -1;

    /// <summary>
    /// The offset of the event with that version, or 0 for version 0; null if the version alone counts. A decision that has not read the
    /// stream needs this, because a deleted topic's successor counts its versions anew, and an erased key also fits version 0.
    /// </summary>
    public long? LastOffset { get; init; }

    public static RequireStreamVersion Decode(ReadOnlyMemory<byte> bytes) => Decode(bytes, hasOffset: false);

    public static RequireStreamVersion DecodeWithOffset(ReadOnlyMemory<byte> bytes) => Decode(bytes, hasOffset: true);

    public override Rejection? Check(RuleContext context) =>
        StreamOperation.Check(context, Topic, Key) ?? MismatchIn(context.Get<EventStore>().TopicOf(Topic).Keys);

    public override OperationResult Apply(RuleContext context) => new StreamChanged(0);

    private static RequireStreamVersion Decode(ReadOnlyMemory<byte> bytes, bool hasOffset)
    {
        var reader = new CompactReader(bytes);
        var decoded = new RequireStreamVersion(reader.Text(), reader.Text(), reader.Number())
        {
            LastOffset = hasOffset ? reader.Number() : null,
        };
        return reader.IsAtEnd ? decoded : throw new FormatException("a stream's condition has an unknown part");
    }

    private Rejection? MismatchIn(KeyIndex keys)
    {
        if (LastOffset is not { } offset)
        {
            return keys.Mismatch([new(Key, Version)], "nothing was changed");
        }

        var isCurrent = keys.VersionOf(Key) == Version && (Version == 0 ? 0 : keys.OffsetOf(Key, Version)) == offset;
        var message = $"a stream of topic '{Topic}' has changed since it was cached: nothing was changed";
        return isCurrent ? null : new(RejectionReason.Conflict, message) { Condition = FailedConditions.OfStream(Topic, Key, Unread) };
    }
}
