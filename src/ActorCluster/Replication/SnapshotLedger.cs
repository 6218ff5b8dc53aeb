using ActorCluster.Core.Raft;

namespace ActorCluster.Replication;

/// <summary>
/// Which snapshots are on this member's disk, and which of them the journal reaches: a snapshot of entries that a crash takes away is of no
/// use at the next start, so that the one before it must stay until then.
/// </summary>
internal sealed class SnapshotLedger
{
    private const int Remembered = 4;

    private readonly List<SnapshotInfo> _whole = [];
    private readonly List<SnapshotInfo> _beforeJournal = [];
    private readonly Queue<SnapshotInfo> _untold = [];
    private EntryId _persisted = EntryId.Zero;

    /// <summary>The last entry of the newest snapshot that the journal reaches.</summary>
    public LogIndex Newest { get; private set; }

    /// <summary>The snapshots to begin with, oldest first; among them always the newest one that the journal reaches.</summary>
    public IReadOnlyList<SnapshotInfo> Whole => _whole;

    /// <summary>The member begins with what is on its disk.</summary>
    public void Begin(EntryId persisted, SnapshotInfo? newest)
    {
        _persisted = persisted;
        if (newest is not null && !_whole.Contains(newest))
        {
            _whole.Add(newest);
        }

        Newest = newest?.Last.Index ?? LogIndex.Zero;
    }

    /// <summary>This member's own state machine has written one.</summary>
    public void Written(SnapshotInfo info)
    {
        Received(info);
        _untold.Enqueue(info);
    }

    /// <summary>A leader's has come, and is whole.</summary>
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
    /// The journal holds everything through an entry. Terms come first in the order of entries: no log of as late a term is without what is
    /// committed.
    /// </summary>
    /// <returns>The snapshot before which all may be deleted; null where nothing has changed.</returns>
    public SnapshotId? Persisted(EntryId through)
    {
        _persisted = through;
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

    /// <summary>What <see cref="Persisted(EntryId)"/> gives for what the journal holds already.</summary>
    public SnapshotId? Persisted() => Persisted(_persisted);

    /// <summary>
    /// A snapshot that the rules have not been told of, and whose last entry they call committed. After a restart or a failed write the
    /// state machine is ahead of them: they hear of its snapshots once they have caught up.
    /// </summary>
    public bool TryTell(LogIndex committed, out SnapshotInfo info) =>
        _untold.TryPeek(out info!) && info.Last.Index <= committed && _untold.TryDequeue(out _);
}
