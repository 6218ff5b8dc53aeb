using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Topics;

/// <summary>
/// Stored with the message ID of a conditional publish, so that a repeat can be recognized after retention has removed the event.
/// Snapshots hold these hashes: their inputs must not change.
/// </summary>
/// <param name="Content">The hash of the event; 0 if there is no digest.</param>
/// <param name="Command">The hash of everything that the event's command wrote.</param>
internal readonly record struct EventDigest(ulong Content, ulong Command)
{
    public static ulong Of(NewEvent each) => Of(each.Type, each.Key, each.Data);

    public static ulong Of(Event each) => Of(each.Type, each.Key, each.Data);

    /// <summary>Headers are left out: a timestamp or correlation ID may differ between attempts.</summary>
    private static ulong Of(string type, string key, ReadOnlyMemory<byte> data)
    {
        var parts = new RecordWriter();
        parts.Text(type);
        parts.Text(key);
        parts.Number((long)StableId.Of(data.Span));
        return StableId.Of(parts.Written.Span);
    }
}
