using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

internal readonly record struct PartitionFetch(string Topic, int Partition, long Offset, int MaxBytes, bool ReadsCommitted = false);

/// <summary>Consecutive offsets of a partition: a producer's stored bytes, or events. Offsets without a record are gaps.</summary>
/// <param name="Run">The offsets.</param>
/// <param name="Events">Empty if there are stored bytes. Some may be erased.</param>
/// <param name="Form">Describes the stored bytes; null if there are none.</param>
/// <param name="Stored">A record for each offset.</param>
internal sealed record FetchedRun(Run Run, IReadOnlyList<Event> Events, KafkaForm? Form = null, ReadOnlyMemory<byte> Stored = default)
{
    /// <summary>The events, also those of stored bytes, with their offsets in the partition.</summary>
    public IEnumerable<(long Offset, Event Event)> Records =>
        from each in Form?.Decode(Stored, (int)Run.Count).Select((record, i) => record.StoredAt(Run.LogOffset + i, 0, null)) ?? Events
        select (OffsetOf(each), each);

    public long OffsetOf(Event each) => Run.Offset + each.Offset.Value - Run.LogOffset;
}

/// <param name="Error">Kafka's code.</param>
/// <param name="Start">The partition's first offset.</param>
/// <param name="Next">One after its last offset.</param>
/// <param name="Runs">In order, from the offset that was asked for. Offsets between them are gaps.</param>
/// <param name="Bytes">About their size as records.</param>
internal sealed record FetchedPartition(KafkaError Error, long Start, long Next, IReadOnlyList<FetchedRun> Runs, long Bytes = 0)
{
    /// <summary>The offset at which the next fetch begins.</summary>
    public long End { get; init; }

    /// <inheritdoc cref="PartitionView.NextStable"/>
    public long NextStable { get; init; } = -1;

    /// <summary>Whether a limit has left out records that the consumer may read.</summary>
    public bool IsCutShort { get; init; }

    /// <summary>Whether the tombstones of other publishers must become null values.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>Decodes all records.</summary>
    public IReadOnlyList<Event> Events => [.. Runs.SelectMany(run => run.Records).Select(record => record.Event)];
}

/// <summary>Reads partitions. The very first record comes whatever its size, so that no consumer is stuck at it.</summary>
internal sealed record FetchQuery(IReadOnlyList<PartitionFetch> Partitions, long MaxBytes) : KafkaQuery<FetchedPartition[]>
{
    /// <summary>
    /// Reads the partitions from the views and rows of one moment. Each gets one turn in the order of the request, so that none starves.
    /// The rest follows the order of the log, because small batches of many partitions share a chunk, which is then read once.
    /// </summary>
    /// <param name="rows">Has the partitions' runs.</param>
    /// <param name="sources">For each of <see cref="Partitions"/>, its view, or why it has none.</param>
    public FetchedPartition[] ReadFrom(IStoreReader rows, IEnumerable<(KafkaError Error, PartitionView? View)> sources)
    {
        var budget = new FetchBudget(MaxBytes);
        var readers = Partitions.Zip(sources, (fetch, source) => new PartitionReader(fetch, source.Error, source.View, budget)).ToList();
        try
        {
            PriorityQueue<PartitionReader, long> waiting = new();
            foreach (var reader in readers)
            {
                if (reader.Begin(rows) && reader.ReadNext())
                {
                    waiting.Enqueue(reader, reader.LogOffset);
                }
            }

            while (waiting.TryDequeue(out var reader, out _))
            {
                if (reader.ReadNext())
                {
                    waiting.Enqueue(reader, reader.LogOffset);
                }
            }

            return [.. readers.Select(reader => reader.Result())];
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
        }
    }

    protected override QueryResult Find(RuleContext context)
    {
        var sources = Partitions.Select(fetch => SourceOf(context.Topic(fetch.Topic), fetch.Partition)).ToList();
        var offsets = Partitions.Zip(sources, (fetch, source) => (fetch.Offset, source.View));
        if (offsets.All(each => each.View is not { } view || view.Log.IsRecent(view.LogOffsetOf(context.Store, each.Offset))))
        {
            return Now(ReadFrom(context.Store, sources));
        }

        var logs = sources.Select(source => source.View?.Log).OfType<EventLog>().Distinct().ToDictionary(log => log, log => log.Freeze());
        var frozen = sources.Select(source => (source.Error, source.View is { } view ? view with { Log = logs[view.Log] } : null));
        return Later(context, rows => ReadFrom(rows, frozen));
    }

    public static (KafkaError Error, PartitionView? View) SourceOf(Topic topic, int partition)
    {
        if (topic.ErrorOf(partition) is not KafkaError.None and var error)
        {
            return (error, null);
        }

        return (KafkaError.None, topic.Transactions.ViewOf(partition) with { IsCompacted = topic.Options.Compact });
    }
}
