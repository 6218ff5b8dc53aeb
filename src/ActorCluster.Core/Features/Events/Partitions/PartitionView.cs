using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>A partition at one moment. With a frozen log and a snapshot of the rows of that moment, any thread may read it.</summary>
/// <param name="Log">The topic's events.</param>
/// <param name="Topic">The topic's name.</param>
/// <param name="Index">The partition's number.</param>
/// <param name="Start">Its first offset.</param>
/// <param name="Next">One after its last offset.</param>
internal sealed record PartitionView(EventLog Log, string Topic, int Index, long Start, long Next)
{
    /// <summary>The offset at which the first run's row begins. Seeks stop there, before the deleted rows.</summary>
    public long FirstRunOffset { get; init; }

    /// <summary>The first offset in an open transaction; <see cref="long.MaxValue"/> if there is none.</summary>
    public long FirstOpen { get; init; } = long.MaxValue;

    /// <summary>Kafka's last stable offset: one after the last offset that no open transaction precedes.</summary>
    public long NextStable => Math.Min(Next, Math.Max(Start, FirstOpen));

    public bool IsCompacted { get; init; }

    /// <summary>Null only if the partition has no record.</summary>
    public Run? LastRun { get; init; }

    /// <summary>The runs from an offset on, which must not be before <see cref="Start"/>. Compacted runs are missing.</summary>
    public IEnumerable<Run> RunsFrom(IStoreReader rows, long offset)
    {
        if (offset >= Next)
        {
            yield break;
        }

        if (offset < LastRun!.Offset)
        {
            var first = Partition.Scan(rows, Topic, Index, FirstRunOffset, offset + 1, isDescending: true).First();
            if (offset < first.End)
            {
                yield return first.From(offset);
            }

            foreach (var run in first.End < LastRun.Offset ? Partition.Scan(rows, Topic, Index, first.End, LastRun.Offset) : [])
            {
                yield return run;
            }
        }

        yield return LastRun.From(offset);
    }

    /// <summary>The log offset of the first record at an offset or later; one after the log's last if there is none.</summary>
    public long LogOffsetOf(IStoreReader rows, long offset) =>
        RunsFrom(rows, Math.Max(offset, Start)).FirstOrDefault()?.LogOffset ?? Log.Last + 1;

    /// <summary>The first offset that lies at a log offset or later.</summary>
    public long OffsetAt(IStoreReader rows, long logOffset)
    {
        var (low, high) = (Start, Next);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = LogOffsetOf(rows, middle) < logOffset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
