namespace ActorCluster.Core.Raft;

/// <summary>
/// Serves linearizable reads without a log write (thesis §6.4). The leader records its commit index, then confirms its leadership with one
/// round of messages to a majority. All reads that are waiting when a round starts share that round. Reads that arrive during a round share
/// the next one, because a reply that is already in flight proves nothing about the time after they arrived.
/// </summary>
internal sealed class ReadIndexQueue(NodeId self)
{
    private readonly HashSet<NodeId> _confirmedBy = [];
    private List<PendingRead> _queued = [];
    private List<PendingRead> _confirming = [];

    /// <summary>A pending read.</summary>
    /// <param name="From">The member that requested the read; the leader itself for its own reads.</param>
    /// <param name="ReadId">That member's ID for the read.</param>
    public readonly record struct PendingRead(NodeId From, long ReadId);

    /// <summary>The number of the last round started, or zero.</summary>
    public long Round { get; private set; }

    /// <summary>The read index of the current round.</summary>
    public LogIndex Index { get; private set; }

    public bool HasQueued => _queued.Count > 0;

    public bool IsUnderWay => _confirming.Count > 0;

    public void Queue(NodeId from, long readId) => _queued.Add(new PendingRead(from, readId));

    /// <summary>Starts a round for all queued reads, at the leader's commit index.</summary>
    public void Begin(LogIndex commit)
    {
        (_queued, _confirming) = (_confirming, _queued);
        Round++;
        Index = commit;
        _confirmedBy.Clear();
        _confirmedBy.Add(self);
    }

    /// <summary>
    /// Restarts the current round with the same read index after a membership change, so that replies from an earlier member do not count.
    /// </summary>
    public void Renew()
    {
        Round++;
        _confirmedBy.Clear();
        _confirmedBy.Add(self);
    }

    /// <summary>Records a member's reply in the leader's term. Only replies to the current round count.</summary>
    public void Confirm(NodeId by, long round)
    {
        if (round == Round)
        {
            _confirmedBy.Add(by);
        }
    }

    public bool IsConfirmed(Configuration configuration) => IsUnderWay && configuration.IsQuorum(_confirmedBy);

    /// <summary>Removes and returns the reads of the current round.</summary>
    public IReadOnlyList<PendingRead> TakeConfirmed()
    {
        IReadOnlyList<PendingRead> taken = [.. _confirming];
        _confirming.Clear();
        return taken;
    }

    /// <summary>Removes and returns all pending reads.</summary>
    public IReadOnlyList<PendingRead> TakeAll()
    {
        IReadOnlyList<PendingRead> taken = [.. _confirming, .. _queued];
        _confirming.Clear();
        _queued.Clear();
        return taken;
    }
}
