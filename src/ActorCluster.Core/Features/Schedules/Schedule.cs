namespace ActorCluster.Core.Schedules;

/// <summary>When a schedule fires. The rules only store it: the leader turns it into times, so no entry depends on a time zone.</summary>
/// <param name="Cron">Empty for an interval.</param>
/// <param name="TimeZone">The zone of <paramref name="Cron"/>; empty for UTC.</param>
/// <param name="EveryMs">0 for a cron expression.</param>
/// <param name="StartUnixMs">No occurrence is earlier, and intervals count from here; 0 for none.</param>
/// <param name="EndUnixMs">No occurrence is later; 0 for none.</param>
internal sealed record ScheduleTiming(string Cron, string TimeZone = "", long EveryMs = 0, long StartUnixMs = 0, long EndUnixMs = 0);

/// <summary>Times that a change has replaced. Their occurrences up to and including the change still count.</summary>
internal sealed record ReplacedTiming(ScheduleTiming Timing, long UntilUnixMs);

/// <summary>What an occurrence does.</summary>
/// <param name="Kind">What it starts or publishes.</param>
/// <param name="Name">The topic, the saga's definition or the workflow's name.</param>
/// <param name="Input">JSON: the event's data, or the input. Empty for none.</param>
internal sealed record ScheduleAction(ActionKind Kind, string Name, string Input = "")
{
    public string EventType { get; init; } = "";

    public string EventKey { get; init; } = "";

    public string WorkflowVersion { get; init; } = "";
}

internal enum ActionKind : byte
{
    Event,
    Saga,
    Workflow,
}

/// <summary>What happens to an occurrence while the latest run has not ended.</summary>
internal enum OverlapPolicy : byte
{
    Allow,
    Skip,
    Wait,
}

/// <summary>Which of the occurrences that are later than <see cref="SchedulePlanner.GraceMs"/> still fire.</summary>
internal enum MissedPolicy : byte
{
    Once,
    All,
    Skip,
}

internal sealed record ScheduleSpec(
    ScheduleTiming Timing, ScheduleAction Action, OverlapPolicy Overlap = OverlapPolicy.Allow, MissedPolicy Missed = MissedPolicy.Once);

internal enum RunOutcome : byte
{
    Started,
    Triggered,
    Skipped,
    Missed,
    Failed,
}

/// <summary>What became of one occurrence, or of several missed or skipped ones.</summary>
/// <param name="Outcome">What became of it.</param>
/// <param name="ScheduledUnixMs">The time of the occurrence; of the last one if there are several.</param>
/// <param name="Detail">The ID of a run that was started or triggered; otherwise the reason.</param>
/// <param name="Count">How many occurrences.</param>
internal sealed record RunRecord(RunOutcome Outcome, long ScheduledUnixMs, string Detail, long Count = 1)
{
    public bool HasFired => Outcome is RunOutcome.Started or RunOutcome.Triggered;
}

internal enum ScheduleState
{
    Active,
    Paused,
    Failing,
    Ended,
}

/// <summary>A schedule with its progress.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">What its owner asked for.</param>
/// <param name="Owner">The user whose permissions limit each occurrence; empty for the cluster's own.</param>
internal sealed record StoredSchedule(string Name, ScheduleSpec Spec, string Owner)
{
    /// <summary>The index of the entry that last changed it.</summary>
    public long Stamp { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>All occurrences up to and including this time are settled.</summary>
    public long SettledUnixMs { get; init; }

    /// <summary>The earlier times that may have unsettled occurrences, the oldest first.</summary>
    public IReadOnlyList<ReplacedTiming> Replaced { get; init; } = [];

    /// <summary>When the leader must look at it; 0 for never.</summary>
    public long DueUnixMs { get; init; }

    /// <summary>Why the latest occurrence failed or cannot fire yet; empty if there is no problem.</summary>
    public string Problem { get; init; } = "";

    /// <summary>How often it has fired.</summary>
    public long Runs { get; init; }

    /// <summary>The ID of the latest run; empty before the first.</summary>
    public string LastRunId { get; init; } = "";

    /// <summary>The newest first.</summary>
    public IReadOnlyList<RunRecord> Recent { get; init; } = [];

    public ScheduleState State => IsPaused ? ScheduleState.Paused
        : Problem.Length > 0 ? ScheduleState.Failing
        : DueUnixMs == 0 ? ScheduleState.Ended
        : ScheduleState.Active;
}
