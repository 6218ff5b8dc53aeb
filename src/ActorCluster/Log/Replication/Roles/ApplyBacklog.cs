using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Entries stay in memory until they are applied and a snapshot covers them. A member whose store is slower than the log would run out of
/// memory, so it takes no more entries while too many wait for the state machine, or for the snapshot in progress. Neither needs further
/// entries to finish. A repair may, so a damaged member is not limited.
/// </summary>
internal sealed class ApplyBacklog(NodeView view, long maxBytes)
{
    private static readonly TimeSpan ContactEvery = TimeSpan.FromMilliseconds(100);

    private readonly Queue<(LogIndex Last, long Bytes)> _batches = [];
    private long _bytes;
    private TimeSpan _nextContact;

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
    /// What the rules get of a message. To the leader, a dropped request is a lost one. Now and then a request passes without its entries,
    /// so that this member keeps its leader; if all did, the leader would resend the entries after each reply.
    /// </summary>
    public RaftMessage? Admit(RaftMessage message, Akka.Actor.ITimeProvider clock)
    {
        if (message is not AppendRequest { Entries.Count: > 0 } append || !IsFull)
        {
            return message;
        }

        if (clock.HighResMonotonicClock < _nextContact)
        {
            return null;
        }

        _nextContact = clock.HighResMonotonicClock + ContactEvery;
        return append with { Entries = [] };
    }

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
