using System.Globalization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Apis;

/// <summary>Kafka's settings of compaction.</summary>
internal static class CleanupConfigs
{
    public const string Policy = "cleanup.policy";

    private const string MinLag = "min.compaction.lag.ms";
    private const string MaxLag = "max.compaction.lag.ms";
    private const string Tombstones = "delete.retention.ms";

    /// <returns>Null for another setting.</returns>
    /// <exception cref="KafkaException">The value is invalid.</exception>
    public static CleanupChange? Apply(CleanupChange change, Config config) => config.Name switch
    {
        Policy => change with { Added = PolicyOf(config.Value ?? "delete"), Removed = CleanupPolicy.Both },
        MinLag => change with { MinLagMs = TimeOf(config, defaultMs: 0) },
        MaxLag => change with { MaxLagMs = TimeOf(config, long.MaxValue) },
        Tombstones => change with { TombstoneMs = TimeOf(config, Compactor.DefaultTombstoneRetentionMs) },
        _ => null,
    };

    /// <exception cref="KafkaException">The value is invalid.</exception>
    public static CleanupPolicy PolicyOf(string? value) => (value ?? "").Split(',', StringSplitOptions.TrimEntries)
        .Aggregate(CleanupPolicy.None, (all, each) => each switch
        {
            "delete" => all | CleanupPolicy.Delete,
            "compact" => all | CleanupPolicy.Compact,
            _ => throw new KafkaException(KafkaError.InvalidConfig, $"{Policy}={value}: give compact, delete or both"),
        });

    /// <summary>Whether the options agree with a valid setting; null for a setting that is not about compaction.</summary>
    public static bool? Holds(Config config, TopicOptions options) => config.Name switch
    {
        Policy => PolicyOf(config.Value) == CleanupChange.PolicyOf(options),
        MinLag => TimeOf(config, defaultMs: 0) == options.MinCompactionLagMs,
        MaxLag => TimeOf(config, long.MaxValue) == options.MaxCompactionLagMs,
        Tombstones => TimeOf(config, Compactor.DefaultTombstoneRetentionMs) == options.TombstoneRetentionMs,
        _ => null,
    };

    public static IEnumerable<DescribedConfig> Describe(TopicOptions options) =>
    [
        CleanupChange.PolicyOf(options) switch
        {
            CleanupPolicy.Both => TopicConfigs.Own(Policy, "compact,delete"),
            CleanupPolicy.Compact => TopicConfigs.Own(Policy, "compact"),
            _ => TopicConfigs.Default(Policy, "delete"),
        },
        Time(MinLag, options.MinCompactionLagMs, defaultMs: 0),
        Time(MaxLag, options.MaxCompactionLagMs, long.MaxValue),
        Time(Tombstones, options.TombstoneRetentionMs, Compactor.DefaultTombstoneRetentionMs),
    ];

    private static DescribedConfig Time(string name, long ms, long defaultMs) =>
        ms == 0 ? TopicConfigs.Default(name, $"{defaultMs}") : TopicConfigs.Own(name, $"{ms}");

    /// <summary>A topic's options say 0 for the default, so Kafka's 0 becomes a millisecond.</summary>
    private static long TimeOf(Config config, long defaultMs)
    {
        if (!long.TryParse(config.Value ?? $"{defaultMs}", CultureInfo.InvariantCulture, out var ms) || ms < 0)
        {
            throw new KafkaException(KafkaError.InvalidConfig, $"{config.Name}={config.Value}: give a whole number of milliseconds");
        }

        return ms == defaultMs ? 0 : Math.Max(1, ms);
    }
}
