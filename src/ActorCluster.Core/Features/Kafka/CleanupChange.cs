using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Kafka;

/// <summary>Kafka's <c>cleanup.policy</c>; numbered as in the log.</summary>
[Flags]
internal enum CleanupPolicy : byte
{
    None = 0,
    Delete = 1,
    Compact = 2,
    Both = Delete | Compact,
}

/// <summary>Changes how a topic is compacted. A null leaves a setting as it is, and 0 resets it.</summary>
/// <param name="Added">These policies apply from now on.</param>
/// <param name="Removed">These no longer apply, unless they are added.</param>
/// <param name="MinLagMs">See <see cref="TopicOptions.MinCompactionLagMs"/>.</param>
/// <param name="MaxLagMs">See <see cref="TopicOptions.MaxCompactionLagMs"/>.</param>
/// <param name="TombstoneMs">See <see cref="TopicOptions.TombstoneRetentionMs"/>.</param>
internal readonly record struct CleanupChange(CleanupPolicy Added, CleanupPolicy Removed, long? MinLagMs, long? MaxLagMs, long? TombstoneMs)
{
    public static readonly CleanupChange Reset = new(CleanupPolicy.Delete, CleanupPolicy.Both, 0, 0, 0);

    public static CleanupPolicy PolicyOf(TopicOptions options) => !options.Compact ? CleanupPolicy.Delete
        : options.Kafka.AlsoDeletes || options.MaxAgeMs > 0 || options.MaxBytes > 0 ? CleanupPolicy.Both
        : CleanupPolicy.Compact;

    /// <summary>The options with the limits that Kafka's clients have set, also those that the policy suspends.</summary>
    public static TopicOptions WithSuspendedLimits(TopicOptions options) => PolicyOf(options) == CleanupPolicy.Compact
        ? options with { MaxAgeMs = options.Kafka.SuspendedAgeMs, MaxBytes = options.Kafka.SuspendedBytes }
        : options;

    public static ReadOnlyMemory<byte> Encode(ShapeTopic shape)
    {
        var change = shape.Cleanup;
        var writer = new RecordWriter();
        writer.Text(shape.Topic);
        writer.Flag(shape.IsNew);
        Array.ForEach([shape.Partitions, shape.MaxAgeMs, shape.PartitionBytes], writer.OptionalNumber);
        writer.Numbers((long)change.Added, (long)change.Removed);
        Array.ForEach([change.MinLagMs, change.MaxLagMs, change.TombstoneMs], writer.OptionalNumber);
        return writer.Written;
    }

    public static ShapeTopic Decode(ReadOnlyMemory<byte> bytes) => ChangeCoding.Whole(bytes, static (ref from) =>
        new ShapeTopic(from.Text(), from.Flag(), from.OptionalNumber(), from.OptionalNumber(), from.OptionalNumber())
        {
            Cleanup = new(
                from.Choice<CleanupPolicy>(), from.Choice<CleanupPolicy>(),
                from.OptionalNumber(), from.OptionalNumber(), from.OptionalNumber()),
        });

    public CleanupPolicy PolicyAfter(TopicOptions before) => (PolicyOf(before) & ~Removed) | Added;

    /// <param name="options">With all limits, also suspended ones.</param>
    /// <param name="policy">The result of <see cref="PolicyAfter"/>.</param>
    /// <param name="isPerPartition">Whether each partition has its own limit of bytes.</param>
    public TopicOptions ApplyTo(TopicOptions options, CleanupPolicy policy, bool isPerPartition)
    {
        var deletes = policy.HasFlag(CleanupPolicy.Delete);
        return options with
        {
            Compact = policy.HasFlag(CleanupPolicy.Compact),
            MinCompactionLagMs = MinLagMs ?? options.MinCompactionLagMs,
            MaxCompactionLagMs = MaxLagMs ?? options.MaxCompactionLagMs,
            TombstoneRetentionMs = TombstoneMs ?? options.TombstoneRetentionMs,
            MaxAgeMs = deletes ? options.MaxAgeMs : 0,
            MaxBytes = deletes ? options.MaxBytes : 0,
            Kafka = new(isPerPartition, policy == CleanupPolicy.Both, deletes ? 0 : options.MaxAgeMs, deletes ? 0 : options.MaxBytes),
        };
    }
}
