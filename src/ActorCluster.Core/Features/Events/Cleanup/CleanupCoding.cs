namespace ActorCluster.Core.Events.Cleanup;

/// <summary>What Kafka's settings of a topic say beyond its other options.</summary>
/// <param name="IsPerPartition">Each partition has an equal share of <see cref="TopicOptions.MaxBytes"/>.</param>
/// <param name="AlsoDeletes">The policy is <c>compact,delete</c>, even while there is no limit.</param>
/// <param name="SuspendedAgeMs">A <c>retention.ms</c> that has no effect, because the policy is <c>compact</c>.</param>
/// <param name="SuspendedBytes">The same for <c>retention.bytes</c>, times the partitions.</param>
internal readonly record struct KafkaRetention(bool IsPerPartition, bool AlsoDeletes, long SuspendedAgeMs, long SuspendedBytes);

/// <summary>The options of compaction and of Kafka's retention, as the log and snapshots have them.</summary>
internal static class CleanupCoding
{
    private const ChangedOptions Options = ChangedOptions.Compact | ChangedOptions.MinCompactionLagMs | ChangedOptions.MaxCompactionLagMs
        | ChangedOptions.TombstoneRetentionMs;

    public static bool IsNeeded(TopicOptions options) => NumbersOf(options).Any(number => number != 0);

    public static bool IsNeeded(ConfigureTopic change) => IsNeeded(change.Options) || (change.Only & Options) > ChangedOptions.None;

    public static long[] NumbersOf(TopicOptions options) =>
    [
        options.Compact ? 1 : 0, options.MinCompactionLagMs, options.MaxCompactionLagMs, options.TombstoneRetentionMs,
        options.Kafka.IsPerPartition ? 1 : 0, options.Kafka.AlsoDeletes ? 1 : 0, options.Kafka.SuspendedAgeMs, options.Kafka.SuspendedBytes,
    ];

    public static TopicOptions Read(ref CompactReader reader, TopicOptions others) => others with
    {
        Compact = reader.Flag(),
        MinCompactionLagMs = reader.Number(),
        MaxCompactionLagMs = reader.Number(),
        TombstoneRetentionMs = reader.Number(),
        Kafka = new(reader.Flag(), reader.Flag(), reader.Number(), reader.Number()),
    };
}
