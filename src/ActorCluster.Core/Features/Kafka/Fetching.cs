using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

internal readonly record struct PartitionFetch(string Topic, int Partition, long Offset, int MaxBytes);

/// <param name="Error">Kafka's code.</param>
/// <param name="Start">The partition's first offset.</param>
/// <param name="Next">One after its last offset.</param>
/// <param name="Events">They have consecutive offsets from the one that was asked for. Some may be erased.</param>
/// <param name="Bytes">About their size as records.</param>
internal sealed record FetchedPartition(KafkaError Error, long Start, long Next, IReadOnlyList<Event> Events, long Bytes = 0);

/// <summary>Reads partitions in turn. The very first record comes whatever its size, so that no consumer is stuck at it.</summary>
internal sealed record FetchQuery(IReadOnlyList<PartitionFetch> Partitions, long MaxBytes) : KafkaQuery<FetchedPartition[]>
{
    /// <summary>A record's lengths and deltas, and the names of the headers that an event's type and ID become.</summary>
    private const int RecordBytes = 24;
    private const int OwnHeadersBytes = 48;
    private const int TraceBytes = 88;
    private const int BatchBytes = 61;

    /// <summary>Each jump over other partitions' records may read a chunk, and all writes wait meanwhile.</summary>
    private const long MaxSkippedBytes = 16 << 20;

    public static long SizeOf(Event each) => each.IsErased
        ? RecordBytes
        : EventChunk.SizeOf(each) + RecordBytes + (6 * each.Headers.Count) + (each is { Type: "", MessageId: "" } ? 0 : OwnHeadersBytes)
            + (each.Trace is { } trace ? TraceBytes + trace.State.Length : 0);

    public override FetchedPartition[] Find(RuleContext context)
    {
        var (taken, skipped) = (0L, 0L);
        return [.. Partitions.Select(Read)];

        FetchedPartition Read(PartitionFetch fetch)
        {
            var (topic, partition) = (context.Topic(fetch.Topic), fetch.Partition);
            if (topic.ErrorOf(partition) is not KafkaError.None and var error)
            {
                return new(error, -1, -1, []);
            }

            var (start, next) = (topic.Partitions.StartOf(partition), topic.Partitions.NextOf(partition));
            if (fetch.Offset < start || fetch.Offset > next)
            {
                return new(KafkaError.OffsetOutOfRange, start, next, []);
            }

            var (events, bytes, room) = (new List<Event>(), (long)BatchBytes, Math.Min(fetch.MaxBytes, MaxBytes - taken));
            foreach (var each in taken > 0 && (room <= 0 || skipped > MaxSkippedBytes) ? [] : EventsOf(topic, fetch))
            {
                var size = SizeOf(each);
                if ((taken > 0 || events.Count > 0) && (bytes + size > room || skipped > MaxSkippedBytes))
                {
                    break;
                }

                events.Add(each);
                bytes += size;
            }

            taken += events.Count > 0 ? bytes : 0;
            return new(KafkaError.None, start, next, events, events.Count > 0 ? bytes : 0);
        }

        IEnumerable<Event> EventsOf(Topic topic, PartitionFetch fetch)
        {
            var (end, eventBytes) = (0L, topic.Log.Bytes / Math.Max(1, topic.Log.Last - topic.Log.First + 1));
            foreach (var run in topic.Partitions.RunsFrom(fetch.Partition, fetch.Offset))
            {
                skipped += Math.Min(EventChunk.FullBytes, (run.LogOffset - end) * eventBytes);
                for (end = run.LogOffset; end < run.LogEnd; end++)
                {
                    yield return topic.Log[end];
                }
            }
        }
    }
}

/// <param name="Error">Kafka's code.</param>
/// <param name="Offset">-1 if no record is so new.</param>
/// <param name="UnixMs">The record's timestamp; -1 for a partition's ends.</param>
/// <param name="IsUnfinished">The search must go on from the offset.</param>
internal sealed record FoundOffset(KafkaError Error, long Offset = -1, long UnixMs = -1, bool IsUnfinished = false);

/// <summary>Takes one step of the search for a partition's first record with a timestamp of at least <paramref name="UnixMs"/>.</summary>
internal sealed record OffsetSearch(string Topic, int Partition, long UnixMs, long From = 0) : KafkaQuery<FoundOffset>
{
    public const long Latest = -1;
    public const long Earliest = -2;

    private const int StepBytes = 256 << 10;

    public override FoundOffset Find(RuleContext context)
    {
        var partitions = context.Topic(Topic).Partitions;
        var error = UnixMs < Earliest ? KafkaError.UnsupportedVersion : context.Topic(Topic).ErrorOf(Partition);
        if (error != KafkaError.None)
        {
            return new(error);
        }

        if (UnixMs < 0)
        {
            return new(KafkaError.None, UnixMs == Latest ? partitions.NextOf(Partition) : partitions.StartOf(Partition));
        }

        var offset = partitions.OffsetAt(Partition, partitions.Times.NextCandidate(partitions.LogOffsetOf(Partition, From), UnixMs));
        var read = new FetchQuery([new(Topic, Partition, offset, StepBytes)], StepBytes).Find(context)[0];
        foreach (var each in read.Events)
        {
            if (!each.IsErased && TimeMarks.TimestampOf(each) >= UnixMs)
            {
                return new(KafkaError.None, offset, TimeMarks.TimestampOf(each));
            }

            offset++;
        }

        return offset < read.Next ? new(KafkaError.None, offset, IsUnfinished: true) : new(KafkaError.None);
    }
}
