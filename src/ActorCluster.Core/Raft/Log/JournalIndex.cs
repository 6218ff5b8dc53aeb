namespace ActorCluster.Core.Raft.Log;

/// <summary>Which compacted entries a journal may keep.</summary>
/// <param name="NeededAfter">No member and no other reader needs the entries through this index.</param>
/// <param name="MaxBytes">The most weight to keep. The oldest entries go first.</param>
/// <param name="OldestUnixMs">Entries that were compacted before this time go.</param>
internal readonly record struct HoldLimits(LogIndex NeededAfter, long MaxBytes, long OldestUnixMs);

/// <summary>
/// Knows which rows of the journal have which entries. A compacted entry is <i>held</i> until it is released, and its row must not be
/// deleted before. Held entries take one <see cref="RowSpan"/> of memory for each page. A start does not read their rows, so each
/// compaction stores these spans in <see cref="JournalEvent.Compacted.Held"/>.
/// </summary>
internal sealed class JournalIndex
{
    private const int MaxRowsOfPage = 1000;

    private readonly List<RowSpan> _held = [];

    /// <summary>One span for each row with entries that are not compacted. They follow the held ones without a gap.</summary>
    private readonly List<RowSpan> _live = [];

    /// <summary>The last row of the spans that a start has restored.</summary>
    private long _lastRestoredRow = -1;

    /// <summary>The spans of the held entries, oldest first.</summary>
    public IReadOnlyList<RowSpan> Held => _held;

    public long HeldBytes => _held.Sum(span => span.Bytes);

    /// <summary>The log's base after the events so far.</summary>
    public LogIndex Base { get; private set; }

    /// <summary>The first row that must stay for the held entries; the largest number if there are none.</summary>
    public long FirstHeldRow => _held is [var first, ..] ? first.FirstRow : long.MaxValue;

    /// <summary>Takes the journal's next event.</summary>
    public void Add(long row, JournalEvent journalEvent, long nowUnixMs)
    {
        switch (journalEvent)
        {
            case JournalEvent.EntriesAppended appended:
                Append(row, appended);
                break;
            case JournalEvent.Compacted compacted:
                Restore(compacted.Held);
                Compact(compacted.Base.Index, nowUnixMs);
                break;
            case JournalEvent.SnapshotInstalled installed:
                Base = installed.Snapshot.Last.Index;
                _held.Clear();
                _live.Clear();
                break;
        }
    }

    /// <summary>The first span with a compacted entry after an index. It begins later if the next entry was released.</summary>
    public RowSpan? Find(LogIndex after)
    {
        foreach (var span in _held.Concat(_live).TakeWhile(span => span.Previous.Index < Base))
        {
            if (span.Last.Index > after)
            {
                return span;
            }
        }

        return null;
    }

    public long HeldBytesAfter(LogIndex after) => _held.Where(span => span.Last.Index > after).Sum(span => span.Bytes);

    /// <summary>Whether this entry or an earlier one is held.</summary>
    public bool HoldsThrough(LogIndex index) => _held is [var first, ..] && first.Previous.Index < index;

    /// <summary>Releases this entry, the rest of its page, and all earlier entries.</summary>
    public void ReleaseThrough(LogIndex index) => _held.RemoveAll(span => span.Previous.Index < index);

    public void Release(HoldLimits limits)
    {
        var bytes = HeldBytes;
        var count = 0;
        foreach (var span in _held)
        {
            var isNeeded = span.Last.Index > limits.NeededAfter;
            if (isNeeded && bytes <= limits.MaxBytes && span.HeldSinceUnixMs >= limits.OldestUnixMs)
            {
                break;
            }

            bytes -= span.Bytes;
            count++;
        }

        _held.RemoveRange(0, count);
    }

    private void Append(long row, JournalEvent.EntriesAppended appended)
    {
        var (previous, entries) = appended;
        while (_live is [.., var replaced] && replaced.Previous.Index >= previous.Index)
        {
            _live.RemoveAt(_live.Count - 1);
        }

        if (_live is [.., var last] && last.Last.Index > previous.Index)
        {
            _live[^1] = last with { Last = previous };
        }

        if (entries.Count > 0)
        {
            _live.Add(new(row, row, previous, entries[^1].Id, entries.Sum(entry => entry.Weight), 0));
            ReleaseBeforeGap();
        }
    }

    private void Compact(LogIndex newBase, long nowUnixMs)
    {
        Base = newBase;
        foreach (var row in _live.TakeWhile(span => span.Last.Index <= newBase))
        {
            if (_held is [.., var page] && MayJoin(page, row))
            {
                _held[^1] = page with { LastRow = row.LastRow, Last = row.Last, Bytes = page.Bytes + row.Bytes };
            }
            else
            {
                _held.Add(row with { HeldSinceUnixMs = nowUnixMs });
            }
        }

        _live.RemoveAll(span => span.Last.Index <= newBase);
    }

    /// <summary>A restored page may have been released and deleted since it was stored, and later rows would be lost with it.</summary>
    private bool MayJoin(RowSpan page, RowSpan row) =>
        page.LastRow > _lastRestoredRow && page.Bytes + row.Bytes <= EntryPage.FullBytes && row.LastRow - page.FirstRow < MaxRowsOfPage;

    private void Restore(IReadOnlyList<RowSpan> stored)
    {
        if (stored is [.., var last])
        {
            _held.Clear();
            _held.AddRange(stored);
            _lastRestoredRow = last.LastRow;
            _live.RemoveAll(span => span.FirstRow <= last.LastRow);
            ReleaseBeforeGap();
        }
    }

    /// <summary>A start can meet an older compaction whose spans end before the first row that it reads. A newer one follows.</summary>
    private void ReleaseBeforeGap()
    {
        if (_held is [.., var held] && _live is [var live, ..] && held.Last != live.Previous)
        {
            _held.Clear();
        }
    }
}
