using System.Collections.Immutable;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>A Kafka group's place in a partition.</summary>
/// <param name="Offset">The next record that it wants.</param>
/// <param name="LogOffset">That record is not before this log offset.</param>
/// <param name="Index">Of the entry that committed it.</param>
/// <param name="Metadata">The client's note.</param>
/// <param name="LeaderEpoch">As the client gave it; -1 for none.</param>
/// <param name="AtUnixMs">When it was committed. Before log format 7 this is 0, and the row ends after the metadata.</param>
internal sealed record Committed(long Offset, long LogOffset, long Index, string Metadata, int LeaderEpoch = -1, long AtUnixMs = 0)
{
    public static Committed Decode(byte[] bytes)
    {
        var row = new CompactReader(bytes);
        var committed = new Committed(row.Number(), row.Number(), row.Number(), row.Text());
        return row.IsAtEnd ? committed : committed with { LeaderEpoch = (int)(row.Number() - 1), AtUnixMs = row.Number() };
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var row = new RecordWriter();
        row.Numbers(Offset, LogOffset, Index);
        row.Text(Metadata);
        if (AtUnixMs > 0)
        {
            row.Numbers(LeaderEpoch + 1L, AtUnixMs);
        }

        return row.Written;
    }
}

/// <summary>
/// The offsets that Kafka groups have committed in a topic. They are in the store. The heap has only the groups' names, which any thread
/// may read.
/// </summary>
internal sealed class TopicCommits(Topic topic)
{
    private volatile ImmutableSortedSet<string> _groups = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>A cache: the offset that held retention back when all were last compared.</summary>
    private (string Group, int Partition) _slowest = ("", 0);

    public bool IsEmpty => _groups.IsEmpty;

    public IReadOnlySet<string> Groups => _groups;

    private IStore Store => topic.Store.Rows;

    /// <summary>Reads one row of each group and topic.</summary>
    public static void Restore(EventStore events, IStore store)
    {
        for (byte[] from = []; store.Rows(PartitionTables.Commits, from, []).FirstOrDefault().Key is { } first;)
        {
            var key = new StoreKeyReader(first);
            var group = key.Text();
            events.TopicOf(key.Text()).Partitions.Commits.Remember(group);
            from = StoreKey.PrefixEnd(first.AsSpan(..^sizeof(long)));
        }
    }

    /// <summary>The rows under a prefix of group, topic and partition.</summary>
    public static IEnumerable<(string Topic, int Partition, Committed Committed)> Read(IStoreReader store, StoreKey prefix) =>
        store.RowsWithPrefix(PartitionTables.Commits, prefix).Select(row =>
        {
            var key = new StoreKeyReader(row.Key);
            _ = key.Text();
            return (key.Text(), (int)key.Number(), Committed.Decode(row.Value));
        });

    public Committed? Find(string group, int partition) =>
        Store.Get(PartitionTables.Commits, PrefixOf(group).Number(partition)) is { } row ? Committed.Decode(row) : null;

    /// <summary>Stores an offset with its log offset, which it looks up.</summary>
    public void Commit(string group, int partition, Committed committed)
    {
        var logOffset = topic.Partitions.ViewOf(partition).LogOffsetOf(Store, committed.Offset);
        Store.Put(PartitionTables.Commits, PrefixOf(group).Number(partition), (committed with { LogOffset = logOffset }).Encode().Span);
        Remember(group);
    }

    public void Remove(string group)
    {
        Store.DeletePrefix(PartitionTables.Commits, PrefixOf(group));
        Forget(group);
    }

    public void Remove(string group, IEnumerable<int> partitions)
    {
        foreach (var partition in partitions)
        {
            Store.Delete(PartitionTables.Commits, PrefixOf(group).Number(partition));
        }

        if (!Read(Store, PrefixOf(group)).Any())
        {
            Forget(group);
        }
    }

    public void Clear() => _groups.ToList().ForEach(Remove);

    /// <summary>The log offset through which a group has passed all records, and how many it has yet to read.</summary>
    public (long Position, long Lag) ProgressOf(string group)
    {
        var all = ProgressInPartitions(group).ToList();
        return (all.Min(each => each.Position), all.Sum(each => each.Lag));
    }

    /// <summary>The lowest position of all groups. Retention asks at each publish, which reads one row until the slowest moves.</summary>
    public long ConsumedThrough()
    {
        if (_groups.IsEmpty)
        {
            return long.MaxValue;
        }

        if (_groups.Contains(_slowest.Group) && topic.Partitions.Has(_slowest.Partition)
            && ProgressIn(_slowest.Partition, Find(_slowest.Group, _slowest.Partition)).Position < topic.Log.First)
        {
            return 0;
        }

        var lowest = long.MaxValue;
        foreach (var group in _groups.TakeWhile(_ => lowest >= topic.Log.First))
        {
            var (partition, progress) = ProgressInPartitions(group).Index().MinBy(each => each.Item.Position);
            if (progress.Position < lowest)
            {
                lowest = progress.Position;
                _slowest = (group, partition);
            }
        }

        return lowest < topic.Log.First ? 0 : lowest;
    }

    /// <summary>A group's name among the topic's own groups.</summary>
    public string ShownName(string group) => topic.Groups.ContainsKey(group) ? $"kafka:{group}" : group;

    private IEnumerable<(long Position, long Lag)> ProgressInPartitions(string group) =>
        Enumerable.Range(0, topic.Partitions.Count).Select(partition => ProgressIn(partition, Find(group, partition)));

    private (long Position, long Lag) ProgressIn(int partition, Committed? committed)
    {
        var partitions = topic.Partitions;
        var view = topic.Transactions.ViewOf(partition);
        var offset = Math.Max(committed?.Offset ?? 0, view.Start);
        var lag = offset < view.Next ? PartitionTail.Of(Store, view).ReadableEnd(view) - offset : 0;
        return lag > 0
            ? (Math.Min(topic.Log.Last, Math.Max(committed?.LogOffset ?? 0, partitions.FirstLogOffsetOf(partition)) - 1), lag)
            : (topic.Log.Last, 0);
    }

    private void Remember(string group)
    {
        topic.Store.Heap.Add(HeapKind.KafkaOffsets, _groups.Contains(group) ? 0 : EventWeights.OfCommits(group));
        _groups = _groups.Add(group);
    }

    private void Forget(string group)
    {
        topic.Store.Heap.Add(HeapKind.KafkaOffsets, _groups.Contains(group) ? -EventWeights.OfCommits(group) : 0);
        _groups = _groups.Remove(group);
    }

    private StoreKey PrefixOf(string group) => new StoreKey().Text(group).Text(topic.Name);
}
