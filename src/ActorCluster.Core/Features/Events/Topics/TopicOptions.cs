using System.Text.Json.Serialization;
using ActorCluster.Core.Events.Cleanup;

namespace ActorCluster.Core.Events;

/// <summary>What a topic keeps. An event is removed as soon as one of the limits says so; by default none is.</summary>
internal sealed record TopicOptions
{
    /// <summary>Older events are removed, in milliseconds; 0: no limit.</summary>
    public long MaxAgeMs { get; init; }

    /// <summary>The oldest events are removed while all have more bytes; the newest one stays. 0: no limit.</summary>
    public long MaxBytes { get; init; }

    /// <summary>The oldest events are removed while there are more; 0: no limit.</summary>
    public long MaxEvents { get; init; }

    /// <summary>Events are removed once every group and read model has passed them. A topic without groups keeps them.</summary>
    public bool RemoveConsumed { get; init; }

    /// <summary>How long a message ID is remembered, in milliseconds; at most a week.</summary>
    public long DuplicateWindowMs { get; init; } = 120_000;

    /// <summary>The events of each key form a stream with versions. Such a topic has no retention, and keeps its index.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IndexByKey { get; init; }

    /// <summary>Keeps only the last event of each key. An event whose data is empty or JSON's null deletes its key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Compact { get; init; }

    /// <summary>An event replaces its key's earlier ones no sooner than this, in milliseconds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MinCompactionLagMs { get; init; }

    /// <summary>Shortens the 30 seconds that compaction waits by default, in milliseconds; 0: no limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MaxCompactionLagMs { get; init; }

    /// <summary>How long compaction keeps an event that deletes its key, in milliseconds; 0: a day.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long TombstoneRetentionMs { get; init; }

    internal KafkaRetention Kafka { get; init; }

    internal bool HasRetention => MaxAgeMs > 0 || MaxBytes > 0 || MaxEvents > 0 || RemoveConsumed;

    // Entries of the log rely on these values: other defaults would replay to another state.
    internal static TopicOptions Default { get; } = new();
}
