using System.Text;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>
/// Kafka's view of a topic. The topic stays one ordered log, and each partition numbers its share of the events from 0. A single
/// partition needs no rows for that. Any thread may read the count and the partitions' ends.
/// </summary>
internal sealed class TopicPartitions(Topic topic)
{
    public const int MaxCount = 1000;

    /// <summary>So many events without a key go to one partition in a row, and share a run.</summary>
    private const int KeylessRun = 100;

    /// <summary>Bounds the chunks that one entry reads. The leader's upkeep continues the work.</summary>
    private const int MaxRunsDroppedAtOnce = 256;

    private volatile Partition[] _several = [];
    private volatile IReadOnlyList<string> _spread = [];

    /// <summary>The last log offset before the topic was last deleted.</summary>
    private long _base;

    public int Count => Math.Max(1, _several.Length);

    /// <summary>
    /// The spaces that have the events, if the topic is spread: partition p is partition p / n of the topic in space p % n. This topic then
    /// has only the groups' offsets.
    /// </summary>
    public IReadOnlyList<string> Spread { get => _spread; private set => _spread = value; }

    public long MaxBytesOfEach =>
        topic.Options is { Kafka.IsPerPartition: true, MaxBytes: > 0 and var all } ? Math.Max(1, all / Count) : long.MaxValue;

    /// <summary>Whether <see cref="MaxBytesOfEach"/> replaces the limit of the whole topic.</summary>
    public bool HaveOwnLimits => topic.Options.Kafka.IsPerPartition && Count > 1 && Array.TrueForAll(_several, each => each.IsMeasured);

    /// <summary>Whether <see cref="DropExcess"/> has work.</summary>
    public bool HasExcess => Array.Exists(_several, each => each.HasExcess);

    public TimeMarks Times { get; } = new(topic);

    /// <summary>Changes when the topic is deleted, unless it has had no events.</summary>
    public long Incarnation => _base;

    public TopicCommits Commits { get; } = new(topic);

    private IStore Store => topic.Store.Rows;

    private StoreKey Prefix => new StoreKey().Text(topic.Name);

    /// <summary>Gives the topics of a loaded state their partitions and commits.</summary>
    public static void Restore(EventStore events, IStore store)
    {
        foreach (var row in store.Rows(PartitionTables.Layouts, [], []))
        {
            events.TopicOf(new StoreKeyReader(row.Key).Text()).Partitions.Load(new(row.Value));
        }

        foreach (var row in store.Rows(PartitionTables.Spreads, [], []))
        {
            events.TopicOf(new StoreKeyReader(row.Key).Text()).Partitions.Spread = Encoding.UTF8.GetString(row.Value).Split(',');
        }

        TopicCommits.Restore(events, store);
        TopicTransactions.Restore(events, store);
    }

    public bool Has(int partition) => topic.Exists && partition >= 0 && partition < Count;

    public long StartOf(int partition) => _several.ElementAtOrDefault(partition)?.Start ?? topic.Log.First - 1 - _base;

    public long NextOf(int partition) => _several.ElementAtOrDefault(partition)?.Next ?? topic.Log.Last - _base;

    /// <summary>A partition with unmeasured records gets its share of the topic's size.</summary>
    public long BytesOf(int partition) => _several.ElementAtOrDefault(partition) switch
    {
        null => topic.Log.Bytes,
        { IsMeasured: true } measured => measured.Bytes,
        var older => (older.Next - older.Start) * (topic.Log.Bytes / Math.Max(1, topic.Log.Count)),
    };

    public long FirstLogOffsetOf(int partition) => _several.ElementAtOrDefault(partition)?.FirstLogOffset ?? topic.Log.First;

    public PartitionView ViewOf(int partition) => _several.Length > 0
        ? _several[partition].View
        : new(topic.Log, topic.Name, 0, StartOf(0), NextOf(0)) { LastRun = new(StartOf(0), topic.Log.First, NextOf(0) - StartOf(0)) };

    /// <summary>An event that did not come from Kafka goes where Kafka's Java client would put its key.</summary>
    public void Appended(Event added)
    {
        if (added.Form is null && _several.Length > 0)
        {
            var choice = added.Key.Length > 0 ? Murmur2.Of(Encoding.UTF8.GetBytes(added.Key)) : added.Offset.Value / KeylessRun;
            _several[choice % Count].Add(added.Offset.Value, new(1, EventChunk.SizeOf(added)));
        }
    }

    /// <summary>Gives a partition the records that were just appended.</summary>
    public void Produced(int partition, EventTally batch) =>
        _several.ElementAtOrDefault(partition)?.Add(topic.Log.Last - batch.Count + 1, batch);

    /// <summary>The events from one log offset through another, in order, with their places in the partitions.</summary>
    public IEnumerable<(Event Event, PlacedEvent Placed)> Place(long first, long last)
    {
        IEnumerable<(int Partition, Run Run)> runs = _several.Length == 0
            ? [(0, new Run(0, first, last - first + 1))]
            : _several.SelectMany((each, i) => each.RunsFrom(first).TakeWhile(run => run.LogOffset <= last).Select(run => (i, run)));
        return from part in runs
               orderby part.Run.LogOffset
               from each in topic.Log.Between(Math.Max(first, part.Run.LogOffset), Math.Min(last, part.Run.LogEnd - 1))
               select (each, new PlacedEvent(each.Offset.Value, EventChunk.SizeOf(each), part.Partition, part.Run.Offset));
    }

    /// <summary>The partition of an event and its offset there, without reading it; null if no partition has it.</summary>
    public (int Partition, long Offset)? RecordAt(long logOffset)
    {
        foreach (var (index, partition) in _several.Index())
        {
            if (partition.RunsFrom(logOffset).FirstOrDefault() is { } run && run.LogOffset <= logOffset)
            {
                return (index, run.Offset + logOffset - run.LogOffset);
            }
        }

        return _several.Length == 0 ? (0, logOffset - 1 - _base) : null;
    }

    /// <summary>Whether no retention has removed an event since it was placed.</summary>
    public bool Has(PlacedEvent placed) =>
        placed.LogOffset >= topic.Log.First && (_several.Length == 0 || _several[placed.Partition].Has(placed.LogOffset));

    /// <summary>Turns events into gaps, unless retention has removed them. None may be dropped twice.</summary>
    public void Drop(List<PlacedEvent> events)
    {
        var present = events.FindAll(Has);
        topic.Log.Drop(present.Select(each => (new OffsetRange(each.LogOffset, each.LogOffset), new EventTally(1, each.Bytes))));
        present.ForEach(each => topic.Links.Forget(each.LogOffset, each.LogOffset));
        foreach (var same in _several.Length == 0 ? [] : present.GroupBy(each => each.Partition))
        {
            _several[same.Key].Dropped(same);
        }
    }

    /// <summary>Drops the records that partitions have deleted or have no room for.</summary>
    /// <returns>The log offset through which no partition has a record any more; 0 if nothing was dropped.</returns>
    public long DropExcess()
    {
        if (!HasExcess)
        {
            return 0;
        }

        List<Run> runs = [];
        foreach (var partition in _several.Where(each => each.HasExcess && runs.Count < MaxRunsDroppedAtOnce))
        {
            runs.AddRange(partition.RemoveExcess(MaxRunsDroppedAtOnce - runs.Count));
        }

        var unused = UnusedThrough();
        foreach (var run in runs.Where(run => run.LogOffset > unused))
        {
            topic.DropAsMissed(run.LogOffset, run.LogEnd - 1);
        }

        return unused;
    }

    public void Grow(int count)
    {
        if (count <= Count)
        {
            return;
        }

        Partition[] all = [.. _several, .. Enumerable.Range(_several.Length, count - _several.Length).Select(i => new Partition(topic, i))];
        if (_several.Length == 0)
        {
            all[0].Begin(StartOf(0), topic.Log.First, topic.Log.Last - topic.Log.First + 1);
        }

        _several = all;
        Save();
    }

    public void SpreadOver(IReadOnlyList<string> spaces)
    {
        Spread = spaces;
        Store.Put(PartitionTables.Spreads, Prefix, Encoding.UTF8.GetBytes(string.Join(',', spaces)));
    }

    /// <summary>Deletes a partition's records before an offset.</summary>
    /// <returns>The log offset through which no partition has a record any more.</returns>
    public long DeleteBefore(int partition, long offset)
    {
        if (_several.Length == 0)
        {
            return offset + _base;
        }

        _several[partition].Trim(offset);
        return UnusedThrough();
    }

    /// <param name="firstBefore">The log's first offset before retention removed events.</param>
    public void Trimmed(long firstBefore)
    {
        Times.Trimmed(firstBefore);
        Array.ForEach(_several, each => each.Trim());
    }

    /// <summary>The topic is deleted.</summary>
    public void Clear()
    {
        var wasUsed = _several.Length > 0 || Times.MarkedFrom > 0;
        if (wasUsed)
        {
            Table[] tables = [PartitionTables.Starts, PartitionTables.Runs, PartitionTables.TimeMarks];
            Array.ForEach(tables, table => Store.DeletePrefix(table, Prefix));
        }

        if (Spread.Count > 0)
        {
            Store.Delete(PartitionTables.Spreads, Prefix);
            Spread = [];
        }

        PartitionTail.Clear(Store, topic.Name);
        GivenSettings.Clear(Store, topic.Name);
        Commits.Clear();
        Times.Reset(markedFrom: 0);
        _several = [];
        if (wasUsed || (topic.Log.Last > _base && !topic.Store.Earlier.DeletesWithoutRows))
        {
            _base = topic.Log.Last;
            Save();
        }
    }

    public void Save() => Store.PutNumbers(PartitionTables.Layouts, Prefix, _base, _several.Length, Times.MarkedFrom);

    public void Reload()
    {
        if (Store.Get(PartitionTables.Layouts, Prefix) is { } row)
        {
            Load(new(row));
        }
    }

    private long UnusedThrough() => Math.Min(topic.Log.Last, _several.Min(each => each.FirstLogOffset) - 1);

    private void Load(CompactReader row)
    {
        _base = row.Number();
        _several = [.. Enumerable.Range(0, (int)row.Number()).Select(index => new Partition(topic, index).Load())];
        Times.Reset(row.Number());
    }
}
