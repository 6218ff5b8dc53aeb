using ActorCluster.Core.Events.Partitions;

namespace ActorCluster.Settings;

/// <summary>The section <c>kafka</c>, which reference.conf describes.</summary>
internal sealed record KafkaSettings(int DefaultPartitions, TimeSpan OffsetsRetention, TimeSpan MaxTransactionTimeout)
{
    private const string Section = "actorcluster.kafka";

    /// <summary>For programs that make their settings themselves.</summary>
    public static KafkaSettings Default => field ??= Read(new(NodeSettingsReader.Reference().GetConfig(Section), Section, []));

    public static KafkaSettings Read(SettingsReader reader) => new(
        reader.Integer("default-partitions", 1, TopicPartitions.MaxCount),
        reader.Duration("offsets-retention", TimeSpan.Zero, TimeSpan.FromDays(3650)),
        reader.Duration("max-transaction-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7)));
}
