using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Search;

/// <summary>
/// One bounded step of a search through a topic. The node keeps nothing between steps: the next one has the same criteria, and
/// <see cref="SearchStep.Rest"/> as its offsets.
/// </summary>
internal sealed record SearchQuery(string Topic, int MaxEvents, long MaxBytes) : RuleQuery
{
    public OffsetRange Offsets { get; init; } = new(1, long.MaxValue);

    public bool IsBackwards { get; init; }

    public string? Key { get; init; }

    public FilterRules? Filter { get; init; }

    /// <summary>Must be in the key, the type, a header's value or the data. Only a long or whole text matches a generated ID.</summary>
    public TextPattern? Text { get; init; }

    public long SinceUnixMs { get; init; } = long.MinValue;

    /// <summary>Exclusive.</summary>
    public long UntilUnixMs { get; init; } = long.MaxValue;

    /// <summary>Whether the two times refer to Kafka's timestamps, which are in no order, instead of the times of publishing.</summary>
    public bool UsesProducerTime { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (Names.Check("topic", Topic) is { } invalid)
        {
            return (null, invalid);
        }

        var topic = context.Get<EventStore>().TopicOf(Topic);
        if (topic.SpreadRejection is { } spread)
        {
            return (null, spread);
        }

        var frozen = Freeze(topic);
        return (new DeferredResult(context.Store, rows => (new TopicScan(this, frozen, rows).Run(), null)), null);
    }

    private SearchedTopic Freeze(Topic topic)
    {
        var log = topic.Log.Freeze();
        var partitions = topic.Partitions;
        var isOfKafka = partitions.Count > 1 || partitions.Times.MarkedFrom > 0;
        var views = Enumerable.Range(0, isOfKafka ? partitions.Count : 0).Select(index => partitions.ViewOf(index) with { Log = log });
        return new(log, topic.Exists, [.. views], partitions.Times, partitions.Times.MarkedFrom, StreamReaderOf(topic, log));
    }

    private Func<IStoreReader, IEnumerable<Event>>? StreamReaderOf(Topic topic, EventLog log)
    {
        if (Key is not { Length: > 0 } key || !topic.Options.IndexByKey || topic.Keys.IsBehind)
        {
            return null;
        }

        var index = topic.Keys;
        var offsets = OffsetsIn(log);
        var lowest = index.FirstVersionFrom(key, offsets.First);
        var highest = index.FirstVersionFrom(key, offsets.Last + 1) - 1;
        return rows => index.Read(rows, log, key, lowest, highest, IsBackwards).Select(each => each.Event);
    }

    /// <summary>The offsets that may have matches, and that the topic's readers can see.</summary>
    public OffsetRange OffsetsIn(EventLog log)
    {
        var readable = Offsets.Within(new(log.First, log.Stable));
        return UsesProducerTime ? readable : readable.Within(log.OffsetsAround(SinceUnixMs, UntilUnixMs));
    }
}

/// <summary>A topic at the beginning of a step. One other thread may read it.</summary>
/// <param name="Log">Frozen.</param>
/// <param name="Exists">False for a topic that was never used, or is deleted.</param>
/// <param name="Partitions">Empty unless Kafka's clients have written or partitioned the topic.</param>
/// <param name="Times">The highest timestamps.</param>
/// <param name="MarkedFrom">The value of <see cref="TimeMarks.MarkedFrom"/>.</param>
/// <param name="ReadStream">Reads the events of the query's key from the index; null if the topic must be scanned.</param>
internal sealed record SearchedTopic(
    EventLog Log, bool Exists, PartitionView[] Partitions, TimeMarks Times, long MarkedFrom,
    Func<IStoreReader, IEnumerable<Event>>? ReadStream);

/// <summary>An event that matches, with its place for Kafka's clients if they use the topic.</summary>
internal sealed record SearchHit(Event Event, KafkaPlace? Kafka);

/// <param name="Hits">In the order of the search.</param>
/// <param name="Scanned">How many offsets this step has covered.</param>
/// <param name="Rest">The offsets that are still to be searched.</param>
/// <param name="Readable">The offsets that the topic retains, up to its first open transaction.</param>
internal sealed record SearchStep(IReadOnlyList<SearchHit> Hits, long Scanned, OffsetRange Rest, OffsetRange Readable) : QueryResult
{
    public bool TopicExists { get; init; }

    public bool HasOpenTransaction { get; init; }

    /// <summary>The work of the step, in about the bytes that it has decoded.</summary>
    public long Cost { get; init; }

    /// <summary>The time of the last event that the step has read; null if it has read none.</summary>
    public long? ReachedUnixMs { get; init; }

    /// <summary>The offsets that this step could not read. The search continues after them.</summary>
    public LostEvents? Lost { get; init; }

    /// <inheritdoc cref="FilterRules.NameComparedWithNumbers"/>
    public string? FilterProblem { get; init; }
}
