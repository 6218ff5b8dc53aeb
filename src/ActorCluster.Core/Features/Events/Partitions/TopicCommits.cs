using System.Collections.Immutable;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>A Kafka group's place in a partition.</summary>
/// <param name="Offset">The next record that it wants.</param>
/// <param name="LogOffset">That record is not before this log offset.</param>
/// <param name="Index">Of the entry that committed it.</param>
internal readonly record struct Committed(long Offset, long LogOffset, long Index);

/// <summary>The offsets that Kafka groups have committed in a topic. Their metadata stays in the store. Any thread may read them.</summary>
internal sealed class TopicCommits(Topic topic)
{
    private volatile ImmutableSortedDictionary<string, ImmutableDictionary<int, Committed>> _groups =
        ImmutableSortedDictionary<string, ImmutableDictionary<int, Committed>>.Empty;

    public bool IsEmpty => _groups.IsEmpty;

    public IEnumerable<string> Groups => _groups.Keys;

    public static void Restore(EventStore events, IStore store)
    {
        foreach (var (group, topic, partition, committed, _) in Read(store, new StoreKey()))
        {
            events.TopicOf(topic).Partitions.Commits.Set(group, partition, committed);
        }
    }

    /// <summary>The rows under a prefix of group, topic and partition.</summary>
    public static IEnumerable<(string Group, string Topic, int Partition, Committed Committed, string Metadata)> Read(
        IStoreReader store, StoreKey prefix) =>
        store.RowsWithPrefix(PartitionTables.Commits, prefix).Select(row =>
        {
            var key = new StoreKeyReader(row.Key);
            var value = new CompactReader(row.Value);
            return (key.Text(), key.Text(), (int)key.Number(), new Committed(value.Number(), value.Number(), value.Number()), value.Text());
        });

    public Committed? Find(string group, int partition) =>
        _groups.TryGetValue(group, out var all) && all.TryGetValue(partition, out var found) ? found : null;

    public void Commit(string group, int partition, long offset, string metadata, long index)
    {
        var committed = new Committed(offset, topic.Partitions.ViewOf(partition).LogOffsetOf(topic.Store.Rows, offset), index);
        var row = new RecordWriter();
        row.Numbers(offset, committed.LogOffset, index);
        row.Text(metadata);
        topic.Store.Rows.Put(PartitionTables.Commits, PrefixOf(group).Number(partition), row.Written.Span);
        Set(group, partition, committed);
    }

    public void Remove(string group)
    {
        topic.Store.Rows.DeletePrefix(PartitionTables.Commits, PrefixOf(group));
        var bytes = _groups.TryGetValue(group, out var all) ? EventWeights.OfCommits(group) + (all.Count * EventWeights.Commit) : 0;
        topic.Store.Heap.Add(HeapKind.KafkaOffsets, -bytes);
        _groups = _groups.Remove(group);
    }

    public void Clear() => _groups.Keys.ToList().ForEach(Remove);

    /// <summary>The log offset through which a group has passed all records, and how many it has yet to read.</summary>
    public (long Position, long Lag) ProgressOf(string group)
    {
        var (partitions, position, lag) = (topic.Partitions, topic.Log.Last, 0L);
        for (var i = 0; i < partitions.Count; i++)
        {
            var committed = Find(group, i) ?? default;
            if (partitions.NextOf(i) - Math.Max(committed.Offset, partitions.StartOf(i)) is > 0 and var behind)
            {
                (position, lag) = (Math.Min(position, Math.Max(committed.LogOffset, partitions.FirstLogOffsetOf(i)) - 1), lag + behind);
            }
        }

        return (position, lag);
    }

    /// <summary>A group's name among the topic's own groups.</summary>
    public string ShownName(string group) => topic.Groups.ContainsKey(group) ? $"kafka:{group}" : group;

    private void Set(string group, int partition, Committed committed)
    {
        var all = _groups.GetValueOrDefault(group, ImmutableDictionary<int, Committed>.Empty);
        var bytes = (all.IsEmpty ? EventWeights.OfCommits(group) : 0) + (all.ContainsKey(partition) ? 0 : EventWeights.Commit);
        topic.Store.Heap.Add(HeapKind.KafkaOffsets, bytes);
        _groups = _groups.WithComparers(StringComparer.Ordinal).SetItem(group, all.SetItem(partition, committed));
    }

    private StoreKey PrefixOf(string group) => new StoreKey().Text(group).Text(topic.Name);
}
