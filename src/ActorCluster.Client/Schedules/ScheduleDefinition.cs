namespace ActorCluster.Client;

/// <summary>What a schedule does, and when. Give either <see cref="Cron"/> or <see cref="Every"/>.</summary>
/// <param name="Target">What each occurrence starts or publishes.</param>
public sealed record ScheduleDefinition(ScheduleTarget Target)
{
    /// <summary>Five fields, six with leading seconds, or a word such as <c>@daily</c>.</summary>
    public string? Cron { get; init; }

    /// <summary>The zone of <see cref="Cron"/>, such as <c>Europe/Berlin</c>; null: UTC.</summary>
    public string? TimeZone { get; init; }

    /// <summary>An interval of at least a second. It counts from <see cref="StartAt"/>, or else from 1970 (UTC).</summary>
    public TimeSpan? Every { get; init; }

    /// <summary>No occurrence is earlier. The occurrences before the schedule was created never fire.</summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>No occurrence is later.</summary>
    public DateTimeOffset? EndAt { get; init; }

    /// <summary>What happens to an occurrence while the latest run has not ended.</summary>
    public ScheduleOverlap Overlap { get; init; }

    /// <summary>Which occurrences still fire if they are more than a minute late.</summary>
    public MissedRuns Missed { get; init; }
}

/// <summary>What happens to an occurrence while the latest run has not ended.</summary>
public enum ScheduleOverlap
{
    /// <summary>It fires.</summary>
    Allow,

    /// <summary>It is skipped.</summary>
    Skip,

    /// <summary>It waits. After a minute, <see cref="MissedRuns"/> applies to it.</summary>
    Wait,
}

/// <summary>Which occurrences still fire if they are more than a minute late, as after an outage.</summary>
public enum MissedRuns
{
    /// <summary>The latest one.</summary>
    Once,

    /// <summary>All, in order.</summary>
    All,

    /// <summary>None.</summary>
    Skip,
}
