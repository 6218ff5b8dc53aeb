using System.Text;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Schedules;

/// <summary>Changes one schedule. Invariants:
/// <list type="number">
/// <item>An occurrence is settled in the same entry that starts its run.</item>
/// <item>A decision counts only for the state that it was made for, so no occurrence is settled twice.</item>
/// </list>
/// </summary>
internal abstract record ScheduleOperation(string Name) : RuleOperation
{
    public override string Subject => $"schedule '{Name}'";

    public override Rejection? Check(RuleContext context) =>
        context.Open<ScheduleTable>().Find(Name) is null ? ScheduleTable.NotFound(Name) : null;

    public sealed override OperationResult Apply(RuleContext context)
    {
        var table = context.Open<ScheduleTable>();
        var before = table.Find(Name);
        var after = Change(before, context);
        return new ScheduleChanged(ReferenceEquals(before, after) ? after : table.Replace(before, after));
    }

    /// <returns>Null to delete the schedule; the same object to leave it alone.</returns>
    protected abstract StoredSchedule? Change(StoredSchedule? schedule, RuleContext context);

    /// <summary>Has the leader work out the next occurrence.</summary>
    protected static StoredSchedule Wake(StoredSchedule schedule, RuleContext context) =>
        schedule with { DueUnixMs = schedule.IsPaused ? 0 : Math.Max(1, context.NowUnixMs) };

    protected static StoredSchedule FromNow(StoredSchedule schedule, RuleContext context) =>
        schedule with { SettledUnixMs = Math.Max(schedule.SettledUnixMs, context.NowUnixMs), Replaced = [] };
}

/// <summary>
/// Creates or replaces a schedule. With the same timing it keeps its progress, so a program may repeat it at each start. Other times hold
/// from now on, and the occurrences that are due stay.
/// </summary>
internal sealed record PutSchedule(string Name, ScheduleSpec Spec, string Owner) : ScheduleOperation(Name)
{
    /// <summary>Leaves room in a run's ID for its time.</summary>
    public const int MaxNameLength = 150;

    /// <summary>Each occurrence rewrites the schedule's row.</summary>
    public const int MaxInputBytes = 64 << 10;

    /// <summary>Bounds the row of a schedule whose run hangs.</summary>
    private const int MaxReplaced = 100;

    public override Rejection? Check(RuleContext context) => Validate()
        ?? (context.Open<ScheduleTable>().Find(Name) is { Replaced.Count: >= MaxReplaced } stored && KeepsRuns(stored, context)
            ? new(RejectionReason.Conflict, $"schedule '{Name}' has waiting runs from {MaxReplaced} changes: a pause drops them")
            : null);

    public Rejection? Validate() => Names.Check("schedule", Name)
        ?? (Spec.Action.Kind == ActionKind.Event ? Names.Check("topic", Spec.Action.Name) : null)
        ?? (Problem() is { } problem ? new(RejectionReason.Invalid, $"schedule '{Name}': {problem}") : null);

    protected override StoredSchedule Change(StoredSchedule? schedule, RuleContext context)
    {
        if (schedule is not null && (schedule.Spec, schedule.Owner) == (Spec, Owner))
        {
            return schedule;
        }

        var changed = schedule is null ? new(Name, Spec, Owner) : schedule with { Spec = Spec, Owner = Owner, Problem = "" };
        if (schedule is not null && KeepsRuns(schedule, context))
        {
            return Wake(changed with { Replaced = [.. schedule.Replaced, new(schedule.Spec.Timing, context.NowUnixMs)] }, context);
        }

        return Wake(schedule?.Spec.Timing == Spec.Timing ? changed : FromNow(changed, context), context);
    }

    /// <summary>The rules cannot compute occurrences. But while one is due, the leader looks again well within the grace.</summary>
    private bool KeepsRuns(StoredSchedule stored, RuleContext context) => stored.Spec.Timing != Spec.Timing
        && !context.Earlier.DropsWaitingRuns && stored.DueUnixMs > 0 && stored.DueUnixMs <= context.NowUnixMs + SchedulePlanner.GraceMs;

    private string? Problem() => Spec switch
    {
        _ when Name.Length > MaxNameLength => $"the name of a schedule has at most {MaxNameLength} characters",
        { Timing: { Cron: "", EveryMs: 0 } or { Cron: not "", EveryMs: not 0 } } => "give either cron or every",
        { Timing: { Cron: "", EveryMs: < 1000 } } => "every must be 1s or longer",
        { Timing: { Cron: "", TimeZone: not "" } } => "an interval has no time zone; use cron for a time of day",
        { Timing: { EndUnixMs: > 0 } timing } when timing.EndUnixMs < timing.StartUnixMs => "endAt is before startAt",
        { Action.Kind: ActionKind.Event, Overlap: not OverlapPolicy.Allow } => "an event has no run that could overlap; leave out overlap",
        { Overlap: OverlapPolicy.Skip, Missed: MissedPolicy.All } => "overlap 'skip' would drop the runs of missed 'all'; use 'wait'",
        { Action: var action } when Encoding.UTF8.GetByteCount(action.Input + action.EventType + action.EventKey) > MaxInputBytes =>
            $"its input or event has more than {MaxInputBytes} bytes",
        _ => null,
    };
}

internal sealed record DeleteSchedule(string Name) : ScheduleOperation(Name)
{
    protected override StoredSchedule? Change(StoredSchedule? schedule, RuleContext context) => null;
}

/// <summary>Pauses or resumes a schedule. The occurrences of a pause never fire.</summary>
internal sealed record PauseSchedule(string Name, bool IsPaused) : ScheduleOperation(Name)
{
    protected override StoredSchedule Change(StoredSchedule? schedule, RuleContext context) => schedule!.IsPaused == IsPaused
        ? schedule
        : Wake(FromNow(schedule with { IsPaused = IsPaused }, context), context);
}

/// <summary>Records a run that a person has started, in the command that starts it.</summary>
internal sealed record TriggerSchedule(string Name, string RunId) : ScheduleOperation(Name)
{
    protected override StoredSchedule Change(StoredSchedule? schedule, RuleContext context) =>
        context.Open<ScheduleTable>().Record(schedule!, new RunRecord(RunOutcome.Triggered, context.NowUnixMs, RunId));
}

/// <summary>The leader's decision on a schedule that is due. If it fires, the same command has the start or the event.</summary>
/// <param name="Name">The schedule.</param>
/// <param name="Stamp">The <see cref="StoredSchedule.Stamp"/> that the leader saw.</param>
/// <param name="DueUnixMs">The new <see cref="StoredSchedule.DueUnixMs"/>.</param>
/// <param name="Run">The occurrences that are settled; null for none.</param>
/// <param name="Problem">The new <see cref="StoredSchedule.Problem"/>.</param>
internal sealed record AdvanceSchedule(string Name, long Stamp, long DueUnixMs, RunRecord? Run = null, string Problem = "")
    : ScheduleOperation(Name)
{
    public override Rejection? Check(RuleContext context) => context.Open<ScheduleTable>().Find(Name)?.Stamp == Stamp
        ? null
        : new(RejectionReason.Conflict, $"schedule '{Name}' has changed meanwhile");

    protected override StoredSchedule Change(StoredSchedule? schedule, RuleContext context)
    {
        var advanced = schedule! with { DueUnixMs = DueUnixMs, Problem = Problem };
        if (Run is null)
        {
            return advanced;
        }

        var replaced = advanced.Replaced.Where(each => each.UntilUnixMs > Run.ScheduledUnixMs);
        return context.Open<ScheduleTable>().Record(advanced with { SettledUnixMs = Run.ScheduledUnixMs, Replaced = [.. replaced] }, Run);
    }
}

/// <param name="Schedule">The schedule after the operation; null if it is deleted.</param>
internal sealed record ScheduleChanged(StoredSchedule? Schedule) : LocalResult;

/// <summary>Published after a batch that has changed a schedule.</summary>
internal sealed record SchedulesTouched;
