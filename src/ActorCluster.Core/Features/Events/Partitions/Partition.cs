using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>Records of a partition that also follow each other in the topic's log.</summary>
internal sealed record Run(long Offset, long LogOffset, long Count)
{
    /// <summary>The records that compaction has left; null for a run from before log format 7.</summary>
    public EventTally? Kept { get; init; }

    /// <summary>The size of all runs when this one was stored. Only that of the last run is current.</summary>
    public long PartitionBytes { get; init; }

    public long End => Offset + Count;

    public long LogEnd => LogOffset + Count;

    public Run From(long offset) => offset <= Offset ? this : new(offset, LogOffset + offset - Offset, End - offset);
}

/// <summary>An event with its size, its partition, and the offset at which its <see cref="Partitions.Run"/> begins.</summary>
internal readonly record struct PlacedEvent(long LogOffset, long Bytes, int Partition, long Run);

/// <summary>One of several partitions: a list of runs in the store. Any thread may read its two ends.</summary>
internal sealed class Partition(Topic topic, int index)
{
    /// <summary>A partition loses whole runs, so a run stops growing at this part of the partition's limit.</summary>
    private const int RunsOfLimit = 8;

    private long _start;
    private long _bytes;
    private Run? _first;
    private Run? _last;

    /// <summary>The last run that <see cref="RunsFrom"/> began at. It only saves a search.</summary>
    private Run? _hint;

    public long Next => _last?.End ?? _start;

    /// <summary>The first offset that is neither deleted nor removed by retention.</summary>
    public long Start =>
        _first is { } run ? Math.Max(_start, run.Offset + Math.Clamp(topic.Log.First - run.LogOffset, 0, run.Count)) : _start;

    /// <summary>The log offset of <see cref="Start"/>; <see cref="long.MaxValue"/> if there is no record.</summary>
    public long FirstLogOffset => _first is { } run ? run.From(Start).LogOffset : long.MaxValue;

    public long Bytes => _bytes;

    /// <summary>Whether the size of every run is known.</summary>
    public bool IsMeasured => _first is not { Kept: null };

    /// <summary>Whether the first run is deleted, or precedes all open transactions while the later ones fill the limit.</summary>
    public bool HasExcess => _first is { } run
        && (run.End <= _start || (run.LogEnd <= topic.Log.FirstOpen && _bytes - (run.Kept?.Bytes ?? 0) >= topic.Partitions.MaxBytesOfEach));

    public PartitionView View => new(topic.Log, topic.Name, index, Start, Next) { FirstRunOffset = _first?.Offset ?? 0, LastRun = _last };

    private IStore Store => topic.Store.Rows;

    private StoreKey Prefix => new StoreKey().Text(topic.Name).Number(index);

    /// <summary>The runs that begin from one offset up to another, which is left out.</summary>
    public static IEnumerable<Run> Scan(IStoreReader rows, string topic, int index, long from, long to, bool isDescending = false)
    {
        return rows.Rows(PartitionTables.Runs, KeyOf(from), KeyOf(to), isDescending)
            .Select(row => RunOf(new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), new(row.Value)));

        byte[] KeyOf(long offset) => new StoreKey().Text(topic).Number(index).Number(offset).Span.ToArray();
    }

    public Partition Load()
    {
        _start = Store.Get(PartitionTables.Starts, Prefix) is { } row ? new CompactReader(row).Number() : 0;
        (_first, _last) = (Scan(0, long.MaxValue).FirstOrDefault(), Scan(0, long.MaxValue, isDescending: true).FirstOrDefault());
        _bytes = _last?.PartitionBytes ?? 0;
        return this;
    }

    /// <summary>Makes the events of a topic that had one partition the beginning of this one.</summary>
    public void Begin(long start, long logOffset, long count)
    {
        SetStart(start);
        Add(logOffset, new(count, topic.Log.Bytes));
    }

    public void Add(long logOffset, EventTally added)
    {
        if (added.Count == 0)
        {
            return;
        }

        EventTally? measured = topic.Store.Earlier.HasJointPartitions ? null : added;
        var fullBytes = Math.Min(EventChunk.FullBytes, topic.Partitions.MaxBytesOfEach / RunsOfLimit);
        _bytes += measured?.Bytes ?? 0;
        _last = _last?.LogEnd == logOffset && (measured is null || _last.Kept?.Bytes < fullBytes)
            ? _last with { Count = _last.Count + added.Count, Kept = _last.Kept + measured }
            : new Run(Next, logOffset, added.Count) { Kept = measured };
        Save(_last);
    }

    /// <summary>Whether no retention has removed the run of one of its records.</summary>
    public bool Has(long logOffset) => logOffset >= _first?.LogOffset;

    /// <summary>The whole runs that end after a log offset.</summary>
    public IEnumerable<Run> RunsFrom(long logOffset)
    {
        if (_last is null || _last.LogEnd <= logOffset)
        {
            yield break;
        }

        var from = _hint?.LogOffset <= logOffset ? _hint.Offset : Search(logOffset);
        foreach (var run in Scan(Math.Max(from, _first!.Offset), long.MaxValue))
        {
            _hint = run.LogOffset <= logOffset ? run : _hint;
            if (run.LogEnd > logOffset)
            {
                yield return run;
            }
        }
    }

    /// <summary>Takes dropped records out of the sizes. Those from before the topic had partitions are all in the first run.</summary>
    public void Dropped(IEnumerable<PlacedEvent> records)
    {
        foreach (var same in records.GroupBy(each => each.LogOffset < _first!.LogEnd ? _first.Offset : each.Run))
        {
            var run = RunOf(same.Key, new(Store.Get(PartitionTables.Runs, Prefix.Number(same.Key))));
            var dropped = new EventTally(same.Count(), same.Sum(each => each.Bytes));
            _bytes -= run.Kept is null ? 0 : dropped.Bytes;
            if (run.Kept == dropped && run.Offset != _first!.Offset && run.Offset != _last!.Offset)
            {
                Store.Delete(PartitionTables.Runs, Prefix.Number(run.Offset));
            }
            else
            {
                Save(run with { Kept = run.Kept - dropped });
            }
        }

        Save(_last!);
    }

    /// <summary>Hides the records before an offset, and forgets the runs that the topic's retention has removed.</summary>
    public void Trim(long before = 0)
    {
        if (before > _start)
        {
            SetStart(before);
        }

        if (_first is not null && IsGone(_first))
        {
            RemoveWhile(IsGone);
        }
    }

    /// <summary>Forgets runs while it <see cref="HasExcess"/>, and returns them.</summary>
    public List<Run> RemoveExcess(int maxRuns)
    {
        List<Run> removed = [];
        RemoveWhile(_ => HasExcess && removed.Count < maxRuns, removed);
        return removed;
    }

    private static Run RunOf(long offset, CompactReader row) => new(offset, row.Number(), row.Number())
    {
        Kept = row.IsAtEnd ? null : new(row.Number(), row.Number()),
        PartitionBytes = row.IsAtEnd ? 0 : row.Number(),
    };

    private bool IsGone(Run run) => run.LogEnd <= topic.Log.First || (run.End <= _start && topic.Store.Earlier.HasJointPartitions);

    private void RemoveWhile(Func<Run, bool> isRemoved, List<Run>? removed = null)
    {
        var start = _start;
        foreach (var run in Scan(_first!.Offset, long.MaxValue))
        {
            _first = run;
            if (!isRemoved(run))
            {
                SetStart(start);
                Save(_last!);
                return;
            }

            removed?.Add(run);
            start = Math.Max(start, run.End);
            _bytes -= run.Kept?.Bytes ?? 0;
            Store.Delete(PartitionTables.Runs, Prefix.Number(run.Offset));
        }

        SetStart(start);
        _first = _last = null;
    }

    /// <summary>An offset at or shortly before the first run that ends after a log offset.</summary>
    private long Search(long logOffset)
    {
        var low = _first!.Offset;
        for (var high = _last!.Offset; low + 1 < high;)
        {
            var middle = low + ((high - low) / 2);
            if (Scan(middle, high).FirstOrDefault() is { } run && run.LogOffset <= logOffset)
            {
                low = run.Offset;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private void Save(Run run)
    {
        _first = _first is null || _first.Offset == run.Offset ? run : _first;
        _last = _last!.Offset == run.Offset ? run : _last;
        Store.PutNumbers(
            PartitionTables.Runs,
            Prefix.Number(run.Offset),
            run.Kept is var (count, bytes) ? [run.LogOffset, run.Count, count, bytes, _bytes] : [run.LogOffset, run.Count]);
    }

    private void SetStart(long start) => Store.PutNumbers(PartitionTables.Starts, Prefix, _start = start);

    private IEnumerable<Run> Scan(long from, long to, bool isDescending = false) => Scan(Store, topic.Name, index, from, to, isDescending);
}
