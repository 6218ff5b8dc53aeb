using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The replicated log in memory: the fold over <see cref="EntriesAppended"/>, <see cref="Compacted"/> and <see cref="SnapshotInstalled"/>.
/// Indexes start at 1; index 0 is <see cref="EntryId.Zero"/>. The log starts after its <see cref="Base"/>. Of the entries at and below the
/// base, only the base's term and index are known. The log is not thread-safe; its entries are immutable and may be shared.
/// </summary>
internal sealed class RaftLog
{
    private readonly List<Entry> _entries = [];
    private readonly List<(LogIndex Index, Configuration Configuration)> _configurations = [];
    private Configuration _baseConfiguration = Configuration.None;
    private bool _isEndUnknown;

    /// <summary>
    /// The last entry removed by compaction (§7); <see cref="EntryId.Zero"/> if there is none. All entries through it are committed.
    /// </summary>
    public EntryId Base { get; private set; } = EntryId.Zero;

    /// <summary>The index after the base. This is the first entry's index, if the log has entries.</summary>
    public LogIndex First => Base.Index.Next;

    /// <summary>The last entry, or the base if the log has no entries.</summary>
    public EntryId Last => _entries.Count == 0 ? Base : _entries[^1].Id;

    /// <summary>The sum of the entries' weights.</summary>
    internal long Weight { get; private set; }

    /// <summary>The latest configuration in the log, committed or not (§6).</summary>
    public Configuration Configuration => _configurations.Count == 0 ? _baseConfiguration : _configurations[^1].Configuration;

    /// <summary>
    /// Whether the start of the log is known. False if the fold started in the middle of a journal and has not yet reached the event that
    /// describes the missing part.
    /// </summary>
    public bool IsFounded { get; private set; } = true;

    /// <summary>The index of <see cref="Configuration"/>, or the base's index if its entry is no longer in the log.</summary>
    public LogIndex ConfigurationIndex => _configurations.Count == 0 ? Base.Index : _configurations[^1].Index;

    /// <summary>The configuration before the latest one.</summary>
    public Configuration ConfigurationBefore => _configurations.Count switch
    {
        0 => Configuration.None,
        1 => _baseConfiguration,
        _ => _configurations[^2].Configuration,
    };

    /// <summary>
    /// The configuration in effect at an index at or above the base, and the index of its entry. If that entry is no longer in the log, the
    /// base's index is returned.
    /// </summary>
    public (LogIndex Index, Configuration Configuration) ConfigurationEntryAt(LogIndex index)
    {
        for (var i = _configurations.Count - 1; i >= 0; i--)
        {
            if (_configurations[i].Index <= index)
            {
                return _configurations[i];
            }
        }

        return (Base.Index, _baseConfiguration);
    }

    /// <summary>The index of the last configuration that contains the member; null if no known configuration does.</summary>
    public LogIndex? LastConfigurationWith(NodeId name, ulong id)
    {
        for (var i = _configurations.Count - 1; i >= 0; i--)
        {
            if (_configurations[i].Configuration.Find(name)?.Id == id)
            {
                return _configurations[i].Index;
            }
        }

        return _baseConfiguration.Find(name)?.Id == id ? Base.Index : null;
    }

    /// <exception cref="ArgumentOutOfRangeException">The index is past the log's end, or its entry was compacted.</exception>
    public Entry this[LogIndex index] => _entries[ListIndexOf(index)];

    /// <summary>The term at an index, which must be the base's or an entry's.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is past the log's end or below the base.</exception>
    public Term TermAt(LogIndex index) => index == Base.Index ? Base.Term : this[index].Term;

    /// <summary>The entry ID at an index, which must be the base's or an entry's.</summary>
    public EntryId IdAt(LogIndex index) => new(TermAt(index), index);

    /// <summary>
    /// Whether the log holds an entry with this index and term, or has it as its base. False below the base, because those terms are
    /// unknown.
    /// </summary>
    public bool Holds(EntryId id) => id.Index <= Last.Index && id.Index >= Base.Index && TermAt(id.Index) == id.Term;

    /// <summary>The configuration in effect at an index at or above the base.</summary>
    public Configuration ConfigurationAt(LogIndex index) => ConfigurationEntryAt(index).Configuration;

    /// <summary>The entries from <paramref name="from"/> through <paramref name="through"/>, inclusive. Both must be in the log.</summary>
    public IReadOnlyList<Entry> Slice(LogIndex from, LogIndex through)
    {
        if (through < from)
        {
            return [];
        }

        var slice = new Entry[through - from + 1];
        _entries.CopyTo(ListIndexOf(from), slice, 0, slice.Length);
        return slice;
    }

    /// <summary>
    /// The entries after <paramref name="previous"/> that fit into <paramref name="maxBytes"/>. If any entry follows, at least one is
    /// returned.
    /// </summary>
    /// <param name="previous">The index before the first entry to return.</param>
    /// <param name="maxBytes">The size limit in bytes.</param>
    /// <param name="bytesOfEntry">The overhead in bytes that each entry counts in addition to its payload.</param>
    public IReadOnlyList<Entry> EntriesAfter(LogIndex previous, int maxBytes, int bytesOfEntry = 0)
    {
        var through = previous;
        long bytes = 0;
        while (through < Last.Index)
        {
            bytes += bytesOfEntry + this[through.Next].Payload.Length;
            if (bytes > maxBytes && through != previous)
            {
                break;
            }

            through = through.Next;
        }

        return Slice(previous.Next, through);
    }

    /// <summary>
    /// The first index above the base that has the same term as <paramref name="index"/>. If that is the base's term, the result is the
    /// index after the base.
    /// </summary>
    public LogIndex FirstOfTermAt(LogIndex index)
    {
        var term = TermAt(index);
        return LastAtOrBelow(new Term(term.Value - 1)).Next;
    }

    /// <summary>The last index whose term is <paramref name="term"/> or lower; the base's index if all entries have higher terms.</summary>
    public LogIndex LastAtOrBelow(Term term)
    {
        // Terms never decrease, so binary search finds the boundary.
        var (low, high) = (Base.Index.Value, Last.Index.Value);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (TermAt(new LogIndex(middle)) <= term)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return new LogIndex(low);
    }

    /// <summary>The index just before the log's tail. The tail is as many of the last entries as the compaction options keep.</summary>
    public LogIndex TailBegin(CompactionOptions measures)
    {
        var begin = Last.Index;
        long bytes = 0;
        while (begin > Base.Index && Last.Index - begin < measures.TailEntries)
        {
            bytes += this[begin].Payload.Length;
            if (bytes > measures.TailBytes)
            {
                break;
            }

            begin = begin.Previous;
        }

        return begin;
    }

    /// <summary>Whether the payloads of the entries after an index total at most <paramref name="maxBytes"/>.</summary>
    public bool IsWithin(LogIndex after, long maxBytes)
    {
        long bytes = 0;
        for (var index = Last.Index; index > after && bytes <= maxBytes; index = index.Previous)
        {
            bytes += this[index].Payload.Length;
        }

        return bytes <= maxBytes;
    }

    /// <summary>Appends the event's entries after its previous entry, replacing any entries that followed it.</summary>
    /// <exception cref="InvariantViolation">The event does not fit this log, has a gap, or has decreasing terms.</exception>
    public void Apply(EntriesAppended appended)
    {
        if (!Holds(appended.Previous))
        {
            throw Broken($"entries follow {appended.Previous}, which is not here");
        }

        RemoveAfter(appended.Previous.Index);
        var last = appended.Previous;
        foreach (var entry in appended.Entries)
        {
            if (entry.Index != last.Index.Next || entry.Term < last.Term)
            {
                throw Broken($"{entry.Id} follows {last}");
            }

            _entries.Add(entry);
            Weight += entry.Weight;
            if (entry.Kind == EntryKind.Configuration)
            {
                _configurations.Add((entry.Index, Configuration.Decode(entry.Payload.Span)));
            }

            last = entry.Id;
        }
    }

    /// <summary>
    /// Appends entries like <see cref="Apply"/>, in a fold that may have started in the middle of a journal. Such a fold does not know the
    /// earlier entries, so it takes the event's previous entry as its base; a later event may move the base further back. All entries that
    /// are needed in the end lie above the base of a <see cref="Compacted"/> event that comes later.
    /// </summary>
    public void Recover(EntriesAppended appended)
    {
        if (!Holds(appended.Previous) && (Last == EntryId.Zero || _isEndUnknown || (!IsFounded && appended.Previous.Index <= Base.Index)))
        {
            RemoveEntries(0, _entries.Count);
            _configurations.Clear();
            Base = appended.Previous;
            IsFounded = false;
        }

        _isEndUnknown = false;
        Apply(appended);
    }

    /// <summary>
    /// Discards the entries at and below the event's base. A fold that has seen no entries yet cannot know where the log ended at that
    /// time, so a later event may continue from a higher index.
    /// </summary>
    /// <exception cref="InvariantViolation">The event's base is not in the log.</exception>
    public void Compact(Compacted compacted)
    {
        if (!Holds(compacted.Base))
        {
            // A fold that started in the middle is already past this base. A later event will supply the log's start.
            if (!IsFounded && compacted.Base.Index < Base.Index)
            {
                return;
            }

            if (Last != EntryId.Zero && !_isEndUnknown)
            {
                throw Broken($"it should begin after {compacted.Base}, which is not here");
            }

            Base = compacted.Base;
            _isEndUnknown = true;
        }

        RemoveEntries(0, (int)(compacted.Base.Index - Base.Index));
        SetBase(compacted.Base, compacted.At);
    }

    /// <summary>
    /// Replaces all entries through the snapshot's last entry with the snapshot. Later entries are kept only if the log holds that last
    /// entry.
    /// </summary>
    public void Install(SnapshotInstalled installed)
    {
        var last = installed.Snapshot.Last;
        if (Holds(last))
        {
            RemoveEntries(0, (int)(last.Index - Base.Index));
        }
        else if (last.Index <= Base.Index && IsFounded)
        {
            throw Broken($"{installed.Snapshot} is older than what it begins with");
        }
        else
        {
            RemoveEntries(0, _entries.Count);
        }

        SetBase(last, installed.At);
        _isEndUnknown = false;
        _configurations.RemoveAll(item => item.Index > Last.Index);
    }

    public override string ToString() =>
        Base == EntryId.Zero ? $"log through {Last}, voters {Configuration}" : $"log after {Base} through {Last}, voters {Configuration}";

    private void SetBase(EntryId newBase, Configuration configuration)
    {
        Base = newBase;
        _baseConfiguration = configuration;
        IsFounded = true;
        _configurations.RemoveAll(item => item.Index <= newBase.Index);
    }

    private void RemoveEntries(int index, int count)
    {
        for (var i = index; i < index + count; i++)
        {
            Weight -= _entries[i].Weight;
        }

        _entries.RemoveRange(index, count);
    }

    private void RemoveAfter(LogIndex previous)
    {
        var keep = (int)(previous - Base.Index);
        if (keep == _entries.Count)
        {
            return;
        }

        RemoveEntries(keep, _entries.Count - keep);
        _configurations.RemoveAll(item => item.Index > previous);
    }

    private int ListIndexOf(LogIndex index) => checked((int)(index - Base.Index - 1));

    private InvariantViolation Broken(string problem) => new(8, problem, ToString());
}
