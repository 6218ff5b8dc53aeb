using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>Creates a topic, or changes its partitions or retention. The result is an <see cref="Outcome"/>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="IsNew">Whether it must not exist. Otherwise it must.</param>
/// <param name="Partitions">Null: unchanged.</param>
/// <param name="MaxAgeMs">Null: unchanged; 0: no limit.</param>
/// <param name="PartitionBytes">The same. Kafka limits each partition, so the topic's limit is this times their number.</param>
internal sealed record ShapeTopic(string Topic, bool IsNew, long? Partitions = null, long? MaxAgeMs = null, long? PartitionBytes = null)
    : KafkaOperation
{
    public CleanupChange Cleanup { get; init; }

    /// <summary>Null: unchanged.</summary>
    public SettingsChange? Given { get; init; }

    public override OperationResult Apply(RuleContext context)
    {
        var (problem, configure) = Plan(context);
        if (problem.Error == KafkaError.None)
        {
            Nested(context, configure);
            context.Topic(Topic).Partitions.Grow((int)(Partitions ?? 1));
            context.Topic(Topic).Reweigh();
            Given?.Apply(context.Store, Topic);
        }

        return problem;
    }

    public (Outcome Problem, ConfigureTopic Configure) Plan(RuleContext context)
    {
        var topic = context.Topic(Topic);
        var (before, options) = (topic.Partitions.Count, CleanupChange.WithSuspendedLimits(topic.Options));
        var (lowest, count) = (IsNew ? 1 : before + 1, Math.Clamp(Partitions ?? before, 1, TopicPartitions.MaxCount));
        var bytes = PartitionBytes is { } each ? (Int128)each * count : (Int128)options.MaxBytes * count / before;
        options = options with { MaxAgeMs = MaxAgeMs ?? options.MaxAgeMs, MaxBytes = long.CreateSaturating(bytes) };
        var policy = Cleanup.PolicyAfter(topic.Options);
        var isPerPartition = PartitionBytes is null ? options.Kafka.IsPerPartition : bytes > 0 && !context.Earlier.HasJointPartitions;
        var configure = new ConfigureTopic(Topic, Cleanup.ApplyTo(options, policy, isPerPartition));
        Outcome problem = Names.Check("topic", Topic) is { } name ? new(KafkaError.InvalidTopic, name.Message)
            : IsNew && topic.Exists ? new(KafkaError.TopicAlreadyExists, $"topic '{Topic}' already exists")
            : !IsNew && !topic.Exists ? Outcome.Missing(Topic, 0)
            : topic.SpreadRejection is { } spread ? new(KafkaError.PolicyViolation, spread.Message)
            : Partitions < lowest || Partitions > TopicPartitions.MaxCount
                ? new(KafkaError.InvalidPartitions, $"topic '{Topic}' can get {lowest} to {TopicPartitions.MaxCount} partitions")
            : policy == CleanupPolicy.None ? new(KafkaError.InvalidConfig, "cleanup.policy needs compact, delete or both")
            : TopicChangeRules.Check(configure) is { } wrong ? new(KafkaError.InvalidConfig, wrong.Message)
            : Given?.IsTooLong(context.Store, Topic) == true
                ? new(KafkaError.InvalidConfig, $"a topic's settings have at most {SettingsChange.MaxBytes} bytes")
            : new();
        return (problem, configure);
    }
}

/// <summary>Asks what an operation would answer.</summary>
internal sealed record ShapeQuery(ShapeTopic Shape) : KafkaQuery<Outcome>
{
    protected override QueryResult Find(RuleContext context) => Now(Shape.Plan(context).Problem);
}

/// <summary>Deletes a partition's records before an offset; -1: all. The result is an <see cref="Outcome"/>.</summary>
internal sealed record DeleteRecords(string Topic, int Partition, long Offset) : KafkaOperation
{
    public override OperationResult Apply(RuleContext context)
    {
        var topic = context.Topic(Topic);
        if (!topic.Partitions.Has(Partition))
        {
            return Outcome.Missing(Topic, Partition);
        }

        var next = topic.Partitions.NextOf(Partition);
        var isRefused = topic.Options.IndexByKey || topic.Spread.Count > 0
            || CleanupChange.PolicyOf(topic.Options) == CleanupPolicy.Compact;
        if (isRefused || Offset < -1 || Offset > next)
        {
            return new Outcome(isRefused ? KafkaError.PolicyViolation : KafkaError.OffsetOutOfRange);
        }

        topic.Remove(topic.Partitions.DeleteBefore(Partition, Offset < 0 ? next : Offset));
        Nested(context, new MaintainTopic(Topic));
        return new Outcome { Start = topic.Partitions.StartOf(Partition) };
    }
}

/// <summary>A topic as Kafka's clients see it. A missing one has no partitions.</summary>
internal sealed record TopicShape(string Topic, int Partitions, TopicOptions Options)
{
    /// <inheritdoc cref="TopicPartitions.Incarnation"/>
    public long Incarnation { get; init; }

    /// <summary>Its <see cref="GivenSettings"/>; null unless the query has asked for them.</summary>
    public Dictionary<string, string>? Given { get; init; }
}

/// <param name="Topics">Null: all that exist.</param>
internal sealed record ShapesQuery(IReadOnlyList<string>? Topics) : KafkaQuery<TopicShape[]>
{
    public bool WithSettings { get; init; }

    protected override QueryResult Find(RuleContext context) => Now(
    [
        .. from topic in Topics?.Select(context.Topic) ?? context.Get<EventStore>().AllTopics.Where(topic => topic.Exists)
           select new TopicShape(topic.Name, topic.Exists ? topic.Partitions.Count : 0, topic.Options)
           {
               Incarnation = topic.Partitions.Incarnation,
               Given = WithSettings && topic.Exists ? GivenSettings.Read(context.Store, topic.Name) : null,
           },
    ]);
}
