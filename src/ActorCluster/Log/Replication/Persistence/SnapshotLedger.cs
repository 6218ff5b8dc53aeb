using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// Tracks the snapshots on this member's disk, and which of them the journal has reached. A snapshot is useless at the next start if a
/// crash loses its entries from the journal, so the previous snapshot must stay until those entries are on disk.
/// </summary>
internal sealed class SnapshotLedger
{
    private const int Remembered = 4;

    private readonly List<SnapshotInfo> _whole = [];
    private readonly List<SnapshotInfo> _beforeJournal = [];
    private readonly Queue<SnapshotInfo> _untold = [];

    /// <summary>The last entry of the newest snapshot that the journal reaches.</summary>
    public LogIndex Newest { get; private set; }

    /// <summary>
    /// The snapshots that a role can start from, oldest first. They always include the newest one that the journal reaches.
    /// </summary>
    public IReadOnlyList<SnapshotInfo> Intact => _whole;

    /// <summary>Starts from the snapshot that is on disk.</summary>
    public void Begin(SnapshotInfo? newest)
    {
        if (newest is not null && !_whole.Contains(newest))
        {
            _whole.Add(newest);
        }

        Newest = newest?.Last.Index ?? LogIndex.Zero;
    }

    /// <summary>Records a snapshot that this member's own state machine has written.</summary>
    public void Written(SnapshotInfo info)
    {
        Received(info);
        _untold.Enqueue(info);
    }

    /// <summary>Records a snapshot that was received intact from a leader.</summary>
    public void Received(SnapshotInfo info)
    {
        _whole.Add(info);
        _beforeJournal.Add(info);
        while (_whole.Count > Remembered && _whole[1].Last.Index <= Newest)
        {
            _whole.RemoveAt(0);
        }
    }

    /// <summary>
    /// Finds the snapshots that the log on disk has reached. Entries compare by term first: a log that ends in a later term than a
    /// committed entry holds that entry (§5.4).
    /// </summary>
    /// <returns>The snapshot whose predecessors may be deleted; null if nothing has changed.</returns>
    public SnapshotId? Persisted(EntryId through)
    {
        if (_beforeJournal.Where(info => info.Last.CompareTo(through) <= 0).MaxBy(info => info.Last.Index) is not { } newest)
        {
            return null;
        }

        _beforeJournal.RemoveAll(info => info.Last.CompareTo(through) <= 0);
        if (newest.Last.Index <= Newest)
        {
            return null;
        }

        Newest = newest.Last.Index;
        return newest.Id;
    }

    /// <summary>
    /// Takes the next snapshot that the rules do not know yet, if their commit index has reached its last entry. After a restart or a
    /// failed write the state machine is ahead of the rules, which learn of its snapshots once they have caught up.
    /// </summary>
    public bool TryTell(LogIndex committed, out SnapshotInfo info) =>
        _untold.TryPeek(out info!) && info.Last.Index <= committed && _untold.TryDequeue(out _);
}
