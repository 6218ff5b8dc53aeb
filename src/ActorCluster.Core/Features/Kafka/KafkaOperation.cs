using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>An operation for a Kafka client. It is never rejected: Kafka has an error code for each part of a request.</summary>
internal abstract record KafkaOperation : RuleOperation
{
    public sealed override Rejection? Check(RuleContext context) => null;

    /// <summary>Applies an operation on a topic with all its effects on groups, sagas and readers.</summary>
    protected static Rejection? Nested(RuleContext context, EventOperation operation) =>
        context.Get<INestedCommands>().Apply([operation]).Rejection;
}

/// <summary>The result of an operation, or of one of its parts.</summary>
/// <param name="Error">Kafka's code.</param>
/// <param name="Message">The cause in words, for the responses that have room for it.</param>
internal sealed record Outcome(KafkaError Error = KafkaError.None, string? Message = null) : LocalResult
{
    /// <summary>A batch's first offset, or a producer's ID.</summary>
    public long Number { get; init; } = -1;

    /// <summary>The partition's first offset afterwards.</summary>
    public long Start { get; init; } = -1;

    /// <summary>The entry that has refused a batch as possibly delayed; otherwise 0.</summary>
    public long RefusedIndex { get; init; }

    public static Outcome Missing(string topic, int partition) =>
        new(KafkaError.UnknownTopicOrPartition, $"there is no topic '{topic}' with a partition {partition}");
}

internal sealed record Outcomes(IReadOnlyList<Outcome> Parts) : LocalResult;

/// <summary>The result of a query.</summary>
internal sealed record Found<T>(T Value) : QueryResult;

/// <summary>A query that cannot be rejected.</summary>
internal abstract record KafkaQuery<T> : RuleQuery
{
    public sealed override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) => (Find(context), null);

    /// <summary>Returns the result of <see cref="Now"/> or <see cref="Later"/>.</summary>
    protected abstract QueryResult Find(RuleContext context);

    protected static QueryResult Now(T value) => new Found<T>(value);

    protected static QueryResult Later(RuleContext context, Func<IStoreReader, T> read) =>
        new DeferredResult(context.Store, rows => (Now(read(rows)), null)) { IsBrief = true };

    /// <summary>Like <see cref="Later"/>, for any number of rows.</summary>
    protected static QueryResult Scan(RuleContext context, Func<IStoreReader, T> read) =>
        new DeferredResult(context.Store, rows => (Now(read(rows)), null));
}

internal static class KafkaContext
{
    /// <summary>The time to store with a group or an offset.</summary>
    public static long Stamp(this RuleContext context) => context.Earlier.OmitsKafkaTimes ? 0 : context.NowUnixMs;

    public static Topic Topic(this RuleContext context, string name) => context.Get<EventStore>().TopicOf(name);

    /// <summary>Why a partition's records are not in this log. A node that has not heard of a spread yet sends requests here.</summary>
    public static KafkaError ErrorOf(this Topic topic, int partition) =>
        !topic.Partitions.Has(partition) ? KafkaError.UnknownTopicOrPartition
        : topic.Spread.Count > 0 ? KafkaError.NotLeaderOrFollower
        : KafkaError.None;
}
