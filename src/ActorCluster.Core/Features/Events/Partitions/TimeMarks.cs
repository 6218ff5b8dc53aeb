using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>
/// The highest timestamp in each block of a topic's log, from its first Kafka record on. Producers choose their timestamps, so those are in
/// no order, unlike the times of the events before.
/// </summary>
internal sealed class TimeMarks(Topic topic)
{
    private const int BlockEvents = 1024;

    /// <summary>A cache of the last row.</summary>
    private (long Block, long UnixMs) _open = (-1, 0);

    /// <summary>The log offset of the first Kafka record; 0 if there was none.</summary>
    public long MarkedFrom { get; private set; }

    private IStore Store => topic.Store.Rows;

    public static long TimestampOf(Event each) => each.Form?.UnixMs ?? each.AtUnixMs;

    public void Reset(long markedFrom) => (MarkedFrom, _open) = (markedFrom, (-1, 0));

    /// <summary>A batch that spans blocks gives its highest timestamp to each.</summary>
    /// <param name="added">The new offsets.</param>
    /// <param name="producedUnixMs">The highest timestamp of Kafka records; null for other events.</param>
    /// <param name="nowUnixMs">The log's clock.</param>
    public void Appended(OffsetRange added, long? producedUnixMs, long nowUnixMs)
    {
        if (MarkedFrom == 0)
        {
            if (producedUnixMs is null)
            {
                return;
            }

            MarkedFrom = added.First;
            topic.Partitions.Save();
        }

        var unixMs = producedUnixMs ?? nowUnixMs;
        for (var block = added.First / BlockEvents; block <= added.Last / BlockEvents; block++)
        {
            if (block != _open.Block)
            {
                _open = (block, Store.Get(PartitionTables.TimeMarks, KeyOf(block)) is { } row ? new CompactReader(row).Number() : -1);
            }

            if (unixMs > _open.UnixMs)
            {
                Store.PutNumbers(PartitionTables.TimeMarks, KeyOf(block), _open.UnixMs = unixMs);
            }
        }
    }

    /// <summary>The lowest log offset from a given one on that may have a timestamp of at least <paramref name="unixMs"/>.</summary>
    /// <remarks>Any thread may ask, with the rows, the log and <see cref="MarkedFrom"/> of one moment.</remarks>
    public long NextCandidate(IStoreReader rows, EventLog log, long markedFrom, long from, long unixMs)
    {
        if (markedFrom == 0 || from < markedFrom)
        {
            var ordered = Math.Max(from, log.FirstSince(unixMs));
            if (markedFrom == 0 || ordered < markedFrom)
            {
                return ordered;
            }

            from = markedFrom;
        }

        var marks = rows.Rows(PartitionTables.TimeMarks, KeyOf(from / BlockEvents).Span.ToArray(), KeyOf(long.MaxValue).Span.ToArray());
        return marks.Where(row => new CompactReader(row.Value).Number() >= unixMs)
            .Select(row => Math.Max(from, BlockEvents * new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number()))
            .FirstOrDefault(log.Last + 1);
    }

    /// <summary>An upper bound of the timestamps at those of some log offsets that are marked. Any thread may ask.</summary>
    public long HighestIn(IStoreReader rows, OffsetRange offsets)
    {
        var from = KeyOf(offsets.First / BlockEvents).Span.ToArray();
        var to = KeyOf((offsets.Last / BlockEvents) + 1).Span.ToArray();
        return rows.Rows(PartitionTables.TimeMarks, from, to).Select(row => new CompactReader(row.Value).Number()).Append(-1).Max();
    }

    public void Trimmed(long firstBefore)
    {
        for (var block = Math.Max(firstBefore, MarkedFrom) / BlockEvents; MarkedFrom > 0 && block < topic.Log.First / BlockEvents; block++)
        {
            Store.Delete(PartitionTables.TimeMarks, KeyOf(block));
        }
    }

    private StoreKey KeyOf(long block) => new StoreKey().Text(topic.Name).Number(block);
}
