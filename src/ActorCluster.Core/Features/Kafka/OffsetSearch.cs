using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <param name="Error">Kafka's code.</param>
/// <param name="Offset">-1 if no record is so new.</param>
/// <param name="UnixMs">The record's timestamp; -1 for a partition's ends.</param>
/// <param name="Rest">The next step, whose record replaces this one if it finds any; null after the last step.</param>
internal sealed record FoundOffset(KafkaError Error, long Offset = -1, long UnixMs = -1, OffsetSearch? Rest = null);

/// <summary>Takes one step of the search for a partition's first record with a timestamp of at least <paramref name="UnixMs"/>.</summary>
internal sealed record OffsetSearch(string Topic, int Partition, long UnixMs, bool ReadsCommitted = false) : KafkaQuery<FoundOffset>
{
    public const long Latest = -1;
    public const long Earliest = -2;
    public const long Highest = -3;

    private const int StepBytes = 256 << 10;

    /// <summary>The highest timestamp is mostly among the last records. With theirs as a bound, the search skips the older ones.</summary>
    private const int SampledRecords = 16;

    private long From { get; init; }

    private bool WantsHighest { get; init; }

    protected override QueryResult Find(RuleContext context)
    {
        var topic = context.Topic(Topic);
        var (error, view) = UnixMs < Highest ? (KafkaError.UnsupportedVersion, null) : FetchQuery.SourceOf(topic, Partition);
        if (view is null)
        {
            return Now(new(error));
        }

        var end = ReadsCommitted ? view.NextStable : view.Next;
        if (UnixMs is Latest or Earliest)
        {
            return Now(new(KafkaError.None, UnixMs == Latest ? end : view.Start));
        }

        var frozen = view with { Log = topic.Log.Freeze() };
        var times = topic.Partitions.Times;
        var markedFrom = times.MarkedFrom;
        return Later(context, rows => UnixMs == Highest
            ? Sample(rows, frozen, Math.Max(view.Start, end - SampledRecords))
            : Step(rows, frozen, times.NextCandidate(rows, frozen.Log, markedFrom, frozen.LogOffsetOf(rows, From), UnixMs)));
    }

    private static IEnumerable<FoundOffset> RecordsOf(FetchedPartition read) =>
        from run in read.Runs
        from each in run.Records
        where !each.Event.IsErased
        select new FoundOffset(KafkaError.None, each.Offset, TimeMarks.TimestampOf(each.Event));

    private FoundOffset Sample(IStoreReader rows, PartitionView view, long offset)
    {
        var bound = RecordsOf(Read(rows, view, offset)).Select(each => each.UnixMs).Append(0).Max();
        return new(KafkaError.None, Rest: this with { UnixMs = bound, WantsHighest = true });
    }

    private FoundOffset Step(IStoreReader rows, PartitionView view, long logOffset)
    {
        var read = Read(rows, view, Math.Max(From, view.OffsetAt(rows, logOffset)));
        var matches = RecordsOf(read).Where(each => each.UnixMs >= UnixMs);
        var rest = read.IsCutShort ? this with { From = read.End } : null;
        if ((WantsHighest ? matches.MaxBy(each => each.UnixMs) : matches.FirstOrDefault()) is not { } found)
        {
            return new(KafkaError.None, Rest: rest);
        }

        return WantsHighest && rest is not null && found.UnixMs < long.MaxValue
            ? found with { Rest = rest with { UnixMs = found.UnixMs + 1 } }
            : found;
    }

    private FetchedPartition Read(IStoreReader rows, PartitionView view, long offset) =>
        new FetchQuery([new(Topic, Partition, offset, StepBytes, ReadsCommitted)], StepBytes).ReadFrom(rows, [(KafkaError.None, view)])[0];
}
