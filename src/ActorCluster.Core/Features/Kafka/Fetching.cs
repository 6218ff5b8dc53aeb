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

    /// <summary>Each jump over other partitions' records may read a chunk, which the result keeps in memory.</summary>
    private const long MaxSkippedBytes = 16 << 20;

    public static long SizeOf(Event each) => each.IsErased
        ? RecordBytes
        : EventChunk.SizeOf(each) + RecordBytes + (6 * each.Headers.Count) + (each is { Type: "", MessageId: "" } ? 0 : OwnHeadersBytes)
            + (each.Trace is { } trace ? TraceBytes + trace.State.Length : 0);

    /// <summary>Reads the partitions from the views and rows of one moment.</summary>
    /// <param name="rows">Has the partitions' runs.</param>
    /// <param name="sources">For each of <see cref="Partitions"/>, its view, or why it has none.</param>
    public FetchedPartition[] ReadFrom(IStoreReader rows, IEnumerable<(KafkaError Error, PartitionView? View)> sources)
    {
        var (taken, skipped) = (0L, 0L);
        return [.. Partitions.Zip(sources, (fetch, source) => source.View is { } view ? Read(fetch, view) : new(source.Error, -1, -1, []))];

        FetchedPartition Read(PartitionFetch fetch, PartitionView view)
        {
            var (start, next) = (view.Start, view.Next);
            if (fetch.Offset < start || fetch.Offset > next)
            {
                return new(KafkaError.OffsetOutOfRange, start, next, []);
            }

            var (events, bytes, room) = (new List<Event>(), (long)BatchBytes, Math.Min(fetch.MaxBytes, MaxBytes - taken));
            foreach (var each in taken > 0 && (room <= 0 || skipped > MaxSkippedBytes) ? [] : EventsOf(view, fetch.Offset))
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

        IEnumerable<Event> EventsOf(PartitionView view, long offset)
        {
            var (end, eventBytes) = (0L, view.Log.Bytes / Math.Max(1, view.Log.Last - view.Log.First + 1));
            foreach (var run in view.RunsFrom(rows, offset))
            {
                skipped += Math.Min(EventChunk.FullBytes, (run.LogOffset - end) * eventBytes);
                for (end = run.LogOffset; end < run.LogEnd; end++)
                {
                    yield return view.Log[end];
                }
            }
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

    private static (KafkaError Error, PartitionView? View) SourceOf(Topic topic, int partition) =>
        topic.ErrorOf(partition) is not KafkaError.None and var error
            ? (error, null)
            : (KafkaError.None, topic.Partitions.ViewOf(partition));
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

    protected override QueryResult Find(RuleContext context)
    {
        var topic = context.Topic(Topic);
        var error = UnixMs < Earliest ? KafkaError.UnsupportedVersion : topic.ErrorOf(Partition);
        if (error != KafkaError.None)
        {
            return Now(new(error));
        }

        var view = topic.Partitions.ViewOf(Partition);
        if (UnixMs < 0)
        {
            return Now(new(KafkaError.None, UnixMs == Latest ? view.Next : view.Start));
        }

        var frozen = view with { Log = topic.Log.Freeze() };
        var times = topic.Partitions.Times;
        var markedFrom = times.MarkedFrom;
        return Later(
            context, rows => Step(rows, frozen, times.NextCandidate(rows, frozen.Log, markedFrom, frozen.LogOffsetOf(rows, From), UnixMs)));
    }

    private FoundOffset Step(IStoreReader rows, PartitionView view, long logOffset)
    {
        var offset = view.OffsetAt(rows, logOffset);
        var read = new FetchQuery([new(Topic, Partition, offset, StepBytes)], StepBytes).ReadFrom(rows, [(KafkaError.None, view)])[0];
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
