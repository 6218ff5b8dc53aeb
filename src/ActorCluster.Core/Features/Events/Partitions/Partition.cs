using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>Records of a partition that also follow each other in the topic's log.</summary>
internal sealed record Run(long Offset, long LogOffset, long Count)
{
    public long End => Offset + Count;

    public long LogEnd => LogOffset + Count;

    public Run From(long offset) => offset <= Offset ? this : new(offset, LogOffset + offset - Offset, End - offset);
}

/// <summary>One of several partitions: a list of runs in the store. Any thread may read its two ends.</summary>
internal sealed class Partition(Topic topic, int index)
{
    private long _start;
    private Run? _first;
    private Run? _last;

    public long Next => _last?.End ?? _start;

    /// <summary>The first offset that is neither deleted nor removed by retention.</summary>
    public long Start =>
        _first is { } run ? Math.Max(_start, run.Offset + Math.Clamp(topic.Log.First - run.LogOffset, 0, run.Count)) : _start;

    /// <summary>The log offset of <see cref="Start"/>; <see cref="long.MaxValue"/> if there is no record.</summary>
    public long FirstLogOffset => _first is { } run ? run.From(Start).LogOffset : long.MaxValue;

    public PartitionView View => new(topic.Log, topic.Name, index, Start, Next) { FirstRunOffset = _first?.Offset ?? 0, LastRun = _last };

    private IStore Store => topic.Store.Rows;

    private StoreKey Prefix => new StoreKey().Text(topic.Name).Number(index);

    /// <summary>The runs that begin from one offset up to another, which is left out.</summary>
    public static IEnumerable<Run> Scan(IStoreReader rows, string topic, int index, long from, long to, bool isDescending = false)
    {
        return rows.Rows(PartitionTables.Runs, KeyOf(from), KeyOf(to), isDescending).Select(row =>
        {
            var value = new CompactReader(row.Value);
            return new Run(new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), value.Number(), value.Number());
        });

        byte[] KeyOf(long offset) => new StoreKey().Text(topic).Number(index).Number(offset).Span.ToArray();
    }

    public Partition Load()
    {
        _start = Store.Get(PartitionTables.Starts, Prefix) is { } row ? new CompactReader(row).Number() : 0;
        (_first, _last) = (Scan(0, long.MaxValue).FirstOrDefault(), Scan(0, long.MaxValue, isDescending: true).FirstOrDefault());
        return this;
    }

    /// <summary>Makes the events of a topic that had one partition the beginning of this one.</summary>
    public void Begin(long start, long logOffset, long count)
    {
        SetStart(start);
        Add(logOffset, count);
    }

    public void Add(long logOffset, long count)
    {
        if (count > 0)
        {
            var run = _last?.LogEnd == logOffset ? _last with { Count = _last.Count + count } : new Run(Next, logOffset, count);
            (_first, _last) = (_first is null || _first.Offset == run.Offset ? run : _first, run);
            Store.PutNumbers(PartitionTables.Runs, Prefix.Number(run.Offset), run.LogOffset, run.Count);
        }
    }

    /// <summary>Forgets the records before an offset, and those that retention has removed.</summary>
    public void Trim(long before = 0)
    {
        if (before > _start)
        {
            SetStart(before);
        }

        if (_first is not { } first || !IsGone(first))
        {
            return;
        }

        var (start, kept) = (_start, (Run?)null);
        foreach (var run in Scan(first.Offset, long.MaxValue))
        {
            if (!IsGone(run))
            {
                kept = run;
                break;
            }

            start = Math.Max(start, run.End);
            Store.Delete(PartitionTables.Runs, Prefix.Number(run.Offset));
        }

        SetStart(start);
        (_first, _last) = (kept, kept is null ? null : _last);
    }

    private bool IsGone(Run run) => run.End <= _start || run.LogEnd <= topic.Log.First;

    private void SetStart(long start) => Store.PutNumbers(PartitionTables.Starts, Prefix, _start = start);

    private IEnumerable<Run> Scan(long from, long to, bool isDescending = false) => Scan(Store, topic.Name, index, from, to, isDescending);
}
