namespace ActorCluster.Core.Events;

/// <summary>Properties of <see cref="TopicOptions"/> and <see cref="GroupOptions"/>, by their names; numbered as in the log.</summary>
[Flags]
internal enum ChangedOptions
{
    None = 0,
    MaxAgeMs = 1 << 0,
    MaxBytes = 1 << 1,
    MaxEvents = 1 << 2,
    RemoveConsumed = 1 << 3,
    DuplicateWindowMs = 1 << 4,
    RedeliverAfterMs = 1 << 5,
    SessionTimeoutMs = 1 << 6,
    MaxAttempts = 1 << 7,
    BackoffMs = 1 << 8,
    MaxBackoffMs = 1 << 9,
    DeadLetterTopic = 1 << 10,
    BlockKey = 1 << 11,
    Webhook = 1 << 12,
    Filter = 1 << 13,
    IndexByKey = 1 << 14,
    Compact = 1 << 15,
    MinCompactionLagMs = 1 << 16,
    MaxCompactionLagMs = 1 << 17,
    TombstoneRetentionMs = 1 << 18,
}

/// <summary>Asks for the options of a topic and of one of its groups, as they are stored.</summary>
internal sealed record StoredOptionsQuery(string Topic, string Group = "") : EventQuery;

/// <summary>The result of a <see cref="StoredOptionsQuery"/>. A missing topic has the defaults, and a missing group null.</summary>
internal sealed record StoredOptions(TopicOptions Topic, GroupOptions? Group) : QueryResult;

/// <summary>Merges partial updates with the stored options when they are applied, so that concurrent updates all take effect.</summary>
internal static class OptionUpdates
{
    /// <summary>Turns a partial update into a change of all options. A topic keeps its index when its options are replaced.</summary>
    public static TopicChange Complete(TopicChange change, EventStore store) => change switch
    {
        ConfigureTopic { Only: { } only } update =>
            update with { Only = null, Options = Merge(store.TopicOf(update.Topic).Options, update.Options, only) },
        ConfigureTopic replace when store.TopicOf(replace.Topic).Options.IndexByKey =>
            replace with { Options = replace.Options with { IndexByKey = true } },
        ConfigureGroup { Only: { } only } update =>
            update with { Only = null, Options = Merge(OptionsOf(update, store), update.Options, only) },
        _ => change,
    };

    private static GroupOptions OptionsOf(GroupChange change, EventStore store) =>
        store.TopicOf(change.Topic).Groups.GetValueOrDefault(change.Group)?.Options ?? GroupOptions.Default;

    private static TopicOptions Merge(TopicOptions stored, TopicOptions given, ChangedOptions only) => new()
    {
        MaxAgeMs = (only.HasFlag(ChangedOptions.MaxAgeMs) ? given : stored).MaxAgeMs,
        MaxBytes = (only.HasFlag(ChangedOptions.MaxBytes) ? given : stored).MaxBytes,
        MaxEvents = (only.HasFlag(ChangedOptions.MaxEvents) ? given : stored).MaxEvents,
        RemoveConsumed = (only.HasFlag(ChangedOptions.RemoveConsumed) ? given : stored).RemoveConsumed,
        DuplicateWindowMs = (only.HasFlag(ChangedOptions.DuplicateWindowMs) ? given : stored).DuplicateWindowMs,
        IndexByKey = (only.HasFlag(ChangedOptions.IndexByKey) ? given : stored).IndexByKey,
        Compact = (only.HasFlag(ChangedOptions.Compact) ? given : stored).Compact,
        MinCompactionLagMs = (only.HasFlag(ChangedOptions.MinCompactionLagMs) ? given : stored).MinCompactionLagMs,
        MaxCompactionLagMs = (only.HasFlag(ChangedOptions.MaxCompactionLagMs) ? given : stored).MaxCompactionLagMs,
        TombstoneRetentionMs = (only.HasFlag(ChangedOptions.TombstoneRetentionMs) ? given : stored).TombstoneRetentionMs,
        Kafka = stored.Kafka with { IsPerPartition = stored.Kafka.IsPerPartition && !only.HasFlag(ChangedOptions.MaxBytes) },
    };

    private static GroupOptions Merge(GroupOptions stored, GroupOptions given, ChangedOptions only)
    {
        var merged = new GroupOptions
        {
            RedeliverAfterMs = (only.HasFlag(ChangedOptions.RedeliverAfterMs) ? given : stored).RedeliverAfterMs,
            SessionTimeoutMs = (only.HasFlag(ChangedOptions.SessionTimeoutMs) ? given : stored).SessionTimeoutMs,
            MaxAttempts = (only.HasFlag(ChangedOptions.MaxAttempts) ? given : stored).MaxAttempts,
            BackoffMs = (only.HasFlag(ChangedOptions.BackoffMs) ? given : stored).BackoffMs,
            MaxBackoffMs = (only.HasFlag(ChangedOptions.MaxBackoffMs) ? given : stored).MaxBackoffMs,
            DeadLetterTopic = (only.HasFlag(ChangedOptions.DeadLetterTopic) ? given : stored).DeadLetterTopic,
            BlockKey = (only.HasFlag(ChangedOptions.BlockKey) ? given : stored).BlockKey,
            Webhook = (only.HasFlag(ChangedOptions.Webhook) ? given : stored).Webhook,
            Filter = (only.HasFlag(ChangedOptions.Filter) ? given : stored).Filter,
        };
        if (!only.HasFlag(ChangedOptions.MaxBackoffMs))
        {
            merged = merged with { MaxBackoffMs = Math.Max(merged.MaxBackoffMs, merged.BackoffMs) };
        }

        // A group follows the nodes' hold time only while it has no options, so its first option stores the time that the node gives.
        return stored == GroupOptions.Default && merged != stored ? merged with { RedeliverAfterMs = given.RedeliverAfterMs } : merged;
    }
}
