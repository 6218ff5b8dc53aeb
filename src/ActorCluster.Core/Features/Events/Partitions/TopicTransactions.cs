using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>
/// The records of Kafka's transactions in a topic. They get their offsets when they arrive, and readers stop before the first open one.
/// <code>
/// a1 b1 a2               a and b are open: nothing can be read
/// a1 b1 a2 end-a         a has committed: a1
/// a1 b1 a2 end-a end-b   b has aborted: a1 a2
/// </code>
/// </summary>
internal sealed class TopicTransactions(Topic topic)
{
    /// <summary>So many aborted ranges stay for consumers that read uncommitted records. Older ones become gaps.</summary>
    public const int KeptAborted = 1000;

    // The limits of one step that drops them.
    private const int MaxOffsets = 10_000;
    private const int MaxBytes = 8 << 20;

    /// <summary>Topic, producer, log offset → count, partition, offset.</summary>
    private static readonly Table OpenBatches = new(230);

    /// <summary>Topic, last log offset → first log offset.</summary>
    private static readonly Table AbortedRanges = new(231);

    private readonly Dictionary<long, OpenRecords> _byProducer = [];

    public bool HasOpen => _byProducer.Count > 0;

    /// <summary>The producers with open records, and the log offset of the first of each.</summary>
    public IEnumerable<(long Producer, long FirstOffset)> Open => _byProducer.Select(each => (each.Key, each.Value.FirstLogOffset));

    /// <summary>Whether <see cref="DropAborted"/> has work. An indexed topic keeps none, because an erasure would miss them.</summary>
    public bool HasExcess => Log.Aborted.Count > (topic.Options.IndexByKey ? 0 : KeptAborted);

    /// <summary>A reader has every acknowledged event once it is here. Such an event may be behind an open transaction.</summary>
    public long AwaitedOffset => Log.Last - Log.FirstOpen < _byProducer.Values.Sum(open => open.Count) ? Log.Stable : Log.Last;

    public long HeapBytes => Log.Aborted.Count * 64L;

    private EventLog Log => topic.Log;

    private IStore Store => topic.Store.Rows;

    private StoreKey Prefix => new StoreKey().Text(topic.Name);

    public static void Restore(EventStore events, IStore store)
    {
        foreach (var row in store.Rows(OpenBatches, [], []))
        {
            var key = new StoreKeyReader(row.Key);
            var value = new CompactReader(row.Value);
            events.TopicOf(key.Text()).Transactions.Note(key.Number(), key.Number(), value.Number(), (int)value.Number(), value.Number());
        }

        foreach (var row in store.Rows(AbortedRanges, [], []))
        {
            var key = new StoreKeyReader(row.Key);
            var log = events.TopicOf(key.Text()).Transactions.Log;
            log.Aborted = log.Aborted.Add(new(new CompactReader(row.Value).Number(), key.Number()));
        }
    }

    /// <summary>A partition with its <see cref="PartitionView.FirstOpen"/>.</summary>
    public PartitionView ViewOf(int partition) => HasOpen
        ? topic.Partitions.ViewOf(partition) with { FirstOpen = _byProducer.Values.Min(open => open.FirstOffsetIn(partition)) }
        : topic.Partitions.ViewOf(partition);

    /// <summary>Whether a batch that a producer has stored at an offset is in its open transaction, and has these records.</summary>
    public bool Holds(long producer, int partition, long offset, IReadOnlyList<NewEvent> records)
    {
        if (!_byProducer.TryGetValue(producer, out var open) || offset < open.FirstOffsetIn(partition))
        {
            return false;
        }

        // Timestamps are not compared: a client may stamp each attempt anew.
        var view = topic.Partitions.ViewOf(partition);
        var first = view.LogOffsetOf(Store, offset);
        return offset < view.Start || Log.Between(first, first + records.Count - 1).Zip(records)
            .All(pair => pair.First.Key == pair.Second.Key && pair.First.Data.Span.SequenceEqual(pair.Second.Data.Span));
    }

    /// <summary>Puts the records that are appended next into a producer's transaction.</summary>
    public void Add(long producer, int partition, int count)
    {
        var offset = topic.Partitions.NextOf(partition);
        PartitionTail.Extend(Store, ViewOf(partition), count);
        Store.PutNumbers(OpenBatches, Prefix.Number(producer).Number(Log.Last + 1), count, partition, offset);
        Note(producer, Log.Last + 1, count, partition, offset);
    }

    /// <summary>Ends a transaction, and appends a marker to each of its partitions.</summary>
    /// <returns>The events that can be read from now on, also those of others. They are read only if they are enumerated.</returns>
    public IEnumerable<Event> End(long producer, IReadOnlyList<int> partitions, bool commits, long nowUnixMs)
    {
        var committed = commits ? _byProducer.GetValueOrDefault(producer) : null;
        foreach (var partition in partitions)
        {
            PartitionTail.Extend(Store, ViewOf(partition), count: 1, committed?.Offsets.GetValueOrDefault(partition).End ?? 0);
        }

        var stable = Log.Stable;
        foreach (var range in Take(producer).Where(range => !commits && range.Last >= Log.First))
        {
            Log.Aborted = Log.Aborted.Insert(Log.Aborted.FirstIndexWith(range.Last, static each => each.Last), range);
            Store.PutNumbers(AbortedRanges, Prefix.Number(range.Last), range.First);
        }

        ForgetAborted(Log.First - 1);
        Log.FirstOpen = HasOpen ? _byProducer.Values.Min(open => open.FirstLogOffset) : long.MaxValue;
        foreach (var partition in partitions)
        {
            var marker = Event.Marker(Log.Last + 1, nowUnixMs);
            Log.Append(marker);
            topic.Partitions.Produced(partition, EventTally.Of([marker]));
        }

        foreach (var group in topic.Groups.Values.Where(group => group.SkipsAhead || group.Backlog.Scanned >= stable))
        {
            group.SkipFiltered();
        }

        return Log.Committed(stable + 1);
    }

    /// <summary>Turns some of the oldest aborted records into gaps, if there are too many.</summary>
    public void DropAborted()
    {
        if (!HasExcess)
        {
            return;
        }

        var from = Math.Max(Log.First, Log.Aborted[0].First);
        var through = Math.Min(from + MaxOffsets, Log.Aborted[^(topic.Options.IndexByKey ? 1 : KeptAborted + 1)].Last);
        var bytes = 0L;
        List<PlacedEvent> dropped = [];
        foreach (var (each, placed) in topic.Partitions.Place(from, through))
        {
            if (Log.IsHidden(each))
            {
                dropped.Add(placed);
            }

            bytes += placed.Bytes;
            if (bytes >= MaxBytes)
            {
                through = placed.LogOffset;
                break;
            }
        }

        topic.Partitions.Drop(dropped);
        ForgetAborted(through);
    }

    /// <summary>The log has no aborted record through this offset any more.</summary>
    public void ForgetAborted(long through)
    {
        while (Log.Aborted is [var oldest, ..] && oldest.First <= through)
        {
            if (oldest.Last <= through)
            {
                Log.Aborted = Log.Aborted.RemoveAt(0);
                Store.Delete(AbortedRanges, Prefix.Number(oldest.Last));
            }
            else
            {
                Log.Aborted = Log.Aborted.SetItem(0, oldest with { First = through + 1 });
                Store.PutNumbers(AbortedRanges, Prefix.Number(oldest.Last), through + 1);
            }
        }
    }

    /// <summary>The topic is deleted. Its transactions go on in their other topics.</summary>
    public void Clear()
    {
        _byProducer.Keys.ToList().ForEach(producer => Take(producer));
        Log.FirstOpen = long.MaxValue;
        ForgetAborted(Log.Last);
    }

    private void Note(long producer, long logOffset, long count, int partition, long offset)
    {
        if (!_byProducer.TryGetValue(producer, out var open))
        {
            _byProducer[producer] = open = new(logOffset);
        }

        open.Count += count;
        open.Offsets[partition] = (Math.Min(offset, open.FirstOffsetIn(partition)), offset + count);
        Log.FirstOpen = Math.Min(Log.FirstOpen, logOffset);
    }

    /// <summary>Forgets a producer's open records, and returns their offsets.</summary>
    private List<OffsetRange> Take(long producer)
    {
        List<OffsetRange> ranges = [];
        if (!_byProducer.Remove(producer, out var open))
        {
            return ranges;
        }

        // The scan begins after the deleted rows of the producer's earlier transactions.
        var from = Prefix.Number(producer).Number(open.FirstLogOffset).Span.ToArray();
        foreach (var row in Store.Rows(OpenBatches, from, StoreKey.PrefixEnd(Prefix.Number(producer))))
        {
            var first = new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number();
            var last = first + new CompactReader(row.Value).Number() - 1;
            if (ranges is [.., var before] && before.Last + 1 == first)
            {
                ranges[^1] = before with { Last = last };
            }
            else
            {
                ranges.Add(new(first, last));
            }

            Store.Delete(OpenBatches, row.Key);
        }

        return ranges;
    }

    private sealed record OpenRecords(long FirstLogOffset)
    {
        public long Count { get; set; }

        /// <summary>By partition.</summary>
        public Dictionary<int, (long First, long End)> Offsets { get; } = [];

        public long FirstOffsetIn(int partition) => Offsets.TryGetValue(partition, out var offsets) ? offsets.First : long.MaxValue;
    }
}
