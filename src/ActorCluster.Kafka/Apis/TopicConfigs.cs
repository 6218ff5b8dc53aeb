using System.Globalization;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>Kafka's settings of a topic. Retention takes effect. One that would change what consumers get is refused.</summary>
internal static class TopicConfigs
{
    private const string Age = "retention.ms";
    private const string Size = "retention.bytes";
    private const string BatchSize = "max.message.bytes";

    private static readonly Dictionary<string, string> Fixed = new()
    {
        ["message.timestamp.type"] = "CreateTime",
        ["message.timestamp.before.max.ms"] = $"{long.MaxValue}",
        ["message.timestamp.difference.max.ms"] = $"{long.MaxValue}",
        ["remote.storage.enable"] = "false",
    };

    /// <summary>They tune Kafka's replicas and files.</summary>
    private static readonly string[] Ignored =
    [
        "compression.", "file.delete.delay.ms", "flush.", "index.interval.bytes",
        "message.downconversion.enable", "message.format.version", "min.cleanable.dirty.ratio",
        "min.insync.replicas", "preallocate", "segment.", "unclean.leader.election.enable",
        "follower.replication.throttled.replicas", "leader.replication.throttled.replicas", "local.retention.", "remote.log.",

        // Its default is an hour since Kafka 4, which protects retention. Retention here uses the time of arrival.
        "message.timestamp.after.max.ms",
    ];

    /// <summary>A null value resets a setting.</summary>
    /// <exception cref="KafkaException">A setting or value is not supported.</exception>
    public static ShapeTopic Apply(ShapeTopic shape, IEnumerable<Config> configs, KafkaLimits limits) =>
        configs.Aggregate(shape, (before, config) => config switch
        {
            _ when CleanupConfigs.Apply(before.Cleanup, config) is { } cleanup => before with { Cleanup = cleanup },
            (Age, _) => before with { MaxAgeMs = LimitOf(config) },
            (Size, _) => before with { PartitionBytes = LimitOf(config) },
            (BatchSize, _) => LimitOf(config) <= limits.MaxRequestBytes
                ? before
                : throw Invalid(config, $"the limit is actorcluster.requests.max-bytes, {limits.MaxRequestBytes}"),
            var (name, value) when Fixed.TryGetValue(name, out var only) =>
                (value?.Trim() ?? only) == only ? before : throw Invalid(config, $"ActorCluster supports only {only}"),
            var (name, _) => Array.Exists(Ignored, known => name.StartsWith(known, StringComparison.Ordinal))
                ? before
                : throw Invalid(config, "ActorCluster has no such setting"),
        });

    public static SettingsChange AsGiven(Config[] configs) => new(ReplacesAll: true, [.. configs.Select(each => (each.Name, each.Value))]);

    /// <summary>Each setting comes back as it was given, unless another protocol has changed its option since.</summary>
    public static IEnumerable<DescribedConfig> Describe(TopicShape topic, KafkaLimits limits)
    {
        var retention = CleanupChange.WithSuspendedLimits(topic.Options);
        var partitionBytes = retention.MaxBytes / topic.Partitions;
        var given = (topic.Given ?? []).Where(each => Holds(new(each.Key, each.Value)));
        DescribedConfig[] all =
        [
            .. given.Select(each => Own(each.Key, each.Value)),
            Limit(Age, retention.MaxAgeMs),
            Limit(Size, partitionBytes),
            Default(BatchSize, $"{limits.MaxRequestBytes}"),
            .. CleanupConfigs.Describe(topic.Options),
            .. Fixed.Select(each => Default(each.Key, each.Value)),
        ];
        return all.DistinctBy(each => each.Name);

        bool Holds(Config config) => config.Name switch
        {
            Age => LimitOf(config) == retention.MaxAgeMs,
            Size => Math.Min(LimitOf(config), long.MaxValue / topic.Partitions) == partitionBytes,
            _ => CleanupConfigs.Holds(config, topic.Options) ?? true,
        };
    }

    public static DescribedConfig Default(string name, string value) => new(name, value, false, IsDefault: true, Source: 5, false, []);

    public static DescribedConfig Own(string name, string value) => new(name, value, false, IsDefault: false, Source: 1, false, []);

    private static DescribedConfig Limit(string name, long value) => value == 0 ? Default(name, "-1") : Own(name, $"{value}");

    /// <summary>Kafka says -1 for no limit, and a topic's options say 0.</summary>
    private static long LimitOf(Config config) =>
        !long.TryParse(config.Value ?? "-1", CultureInfo.InvariantCulture, out var limit) || limit < -1
            ? throw Invalid(config, "give a whole number, or -1 for no limit")
            : limit is -1 or long.MaxValue ? 0 : Math.Max(1, limit);

    private static KafkaException Invalid(Config config, string cause) =>
        new(KafkaError.InvalidConfig, $"{config.Name}={config.Value}: {cause}");
}
