using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Entries stay in memory until they are applied and a snapshot covers them. A member whose store is slower than the log would run out of
/// memory, so it holds up new entries while too many wait for the state machine, or for the snapshot in progress. Neither needs further
/// entries to finish. A repair may, so a damaged member is not limited.
/// </summary>
internal sealed class ApplyBacklog(NodeView view, long maxBytes)
{
    private readonly Queue<(LogIndex Last, long Bytes)> _batches = [];
    private long _bytes;

    public bool IsFull => _bytes > maxBytes && Remaining() > maxBytes && view.Damage.Problem is null;

    public void HandedOn(IReadOnlyList<Entry> entries)
    {
        var bytes = 0L;
        for (var i = 0; i < entries.Count; i++)
        {
            bytes += entries[i].Weight;
        }

        _bytes = Remaining() + bytes;
        _batches.Enqueue((entries[^1].Id.Index, bytes));
    }

    /// <summary>
    /// A full follower's replies acknowledge no entries, so the leader stops at its limit of appends in flight. The reply to a later
    /// heartbeat acknowledges them all. If the follower dropped those appends instead, the leader would send them again and again.
    /// </summary>
    public Envelope Throttle(Envelope outgoing) => outgoing.Message is AppendReply { Accepted: true } reply && IsFull
        ? outgoing with { Message = reply with { Match = LogIndex.Zero } }
        : outgoing;

    private long Remaining()
    {
        var done = view.SnapshotInProgress is > 0 and var begun ? new LogIndex(begun) : view.Machine.Applied.Index;
        while (_batches.TryPeek(out var batch) && batch.Last <= done)
        {
            _bytes -= _batches.Dequeue().Bytes;
        }

        return _bytes;
    }
}
