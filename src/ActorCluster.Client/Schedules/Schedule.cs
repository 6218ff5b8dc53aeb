using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>A schedule, as it was when it was read.</summary>
public sealed class Schedule
{
    /// <summary>Creates a schedule for a unit test or a fake. Each parameter gives the property of the same name.</summary>
    public Schedule(
        string name, ScheduleDefinition definition, ScheduleStatus status = ScheduleStatus.Active, string? owner = null,
        string? problem = null, long runs = 0, IReadOnlyList<DateTimeOffset>? next = null, IReadOnlyList<ScheduleRun>? recent = null)
    {
        (Name, Definition, Status, Owner, Problem) = (name, definition, status, owner, problem);
        (Runs, Next, Recent) = (runs, next ?? [], recent ?? []);
    }

    /// <summary>Its name.</summary>
    public string Name { get; }

    /// <summary>Whether it fires.</summary>
    public ScheduleStatus Status { get; }

    /// <summary>What it does, and when.</summary>
    public ScheduleDefinition Definition { get; }

    /// <summary>The user whose permissions each occurrence needs; null if it was created without a login.</summary>
    public string? Owner { get; }

    /// <summary>Why its latest occurrence failed or cannot fire yet; null if there is no problem.</summary>
    public string? Problem { get; }

    /// <summary>How often it has fired.</summary>
    public long Runs { get; }

    /// <summary>Its next occurrences, with the offset of its time zone. One that is held up is in the past. Empty while paused.</summary>
    public IReadOnlyList<DateTimeOffset> Next { get; }

    /// <summary>What became of its latest occurrences, the newest first; at most 20.</summary>
    public IReadOnlyList<ScheduleRun> Recent { get; }

    internal static Schedule Of(JsonElement json)
    {
        var (name, status, body, owner, problem, runs, next, _) = json.Read<ScheduleReply>();
        var definition = new ScheduleDefinition(ScheduleTarget.Of(body))
        {
            Cron = body.Cron,
            TimeZone = body.TimeZone,
            Every = body.EveryMs is { } every ? TimeSpan.FromMilliseconds(every) : null,
            StartAt = body.StartAt is { } start ? DateTimeOffset.Parse(start, CultureInfo.InvariantCulture) : null,
            EndAt = body.EndAt is { } end ? DateTimeOffset.Parse(end, CultureInfo.InvariantCulture) : null,
            Overlap = Json.ParseWord<ScheduleOverlap>(body.Overlap),
            Missed = Json.ParseWord<MissedRuns>(body.Missed),
        };
        var recent = json.Read<ScheduleRun[]>("recent");
        return new(name, definition, Json.ParseWord<ScheduleStatus>(status), owner, problem, runs, next, recent);
    }
}

/// <summary>What became of one occurrence, or of several missed or skipped ones.</summary>
public sealed class ScheduleRun
{
    /// <summary>Creates a run for a unit test or a fake. Each parameter gives the property of the same name.</summary>
    public ScheduleRun(DateTimeOffset scheduledAt, ScheduleOutcome outcome, long count = 1, string? runId = null, string? reason = null) =>
        (ScheduledAt, Outcome, Count, RunId, Reason) = (scheduledAt, outcome, count, runId, reason);

    /// <summary>The time of the occurrence; of the last one if there are several.</summary>
    public DateTimeOffset ScheduledAt { get; }

    /// <summary>Whether it fired.</summary>
    public ScheduleOutcome Outcome { get; }

    /// <summary>How many occurrences this stands for.</summary>
    public long Count { get; }

    /// <summary>The ID of the saga or the workflow instance; null if it did not fire.</summary>
    public string? RunId { get; }

    /// <summary>Why it did not fire; null if it did.</summary>
    public string? Reason { get; }
}

/// <summary>Whether a schedule fires.</summary>
public enum ScheduleStatus
{
    /// <summary>It waits for its next occurrence.</summary>
    Active,

    /// <summary>It does not fire until it is resumed.</summary>
    Paused,

    /// <summary>It has a <see cref="Schedule.Problem"/>, and keeps trying.</summary>
    Failing,

    /// <summary>It has no further occurrence.</summary>
    Ended,
}

/// <summary>What became of an occurrence.</summary>
public enum ScheduleOutcome
{
    /// <summary>It fired.</summary>
    Started,

    /// <summary>A caller fired it by hand.</summary>
    Triggered,

    /// <summary>The run before it had not ended.</summary>
    Skipped,

    /// <summary>It was more than a minute late.</summary>
    Missed,

    /// <summary>The cluster refused its start or its event.</summary>
    Failed,
}
