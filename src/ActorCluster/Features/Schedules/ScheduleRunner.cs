using ActorCluster.Access;
using ActorCluster.Background;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using Akka.Event;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Schedules;

/// <summary>
/// Carries out the <see cref="SchedulePlanner"/>'s decisions. It keeps no state, and the rules refuse an outdated decision. So it needs
/// no recovery after an unknown outcome, and a deposed leader may run it beside the new one.
/// </summary>
internal sealed class ScheduleRunner(
    IReplica replica, ScheduleActions actions, Func<AuthState> auth, TimeProvider time, ILoggingAdapter log)
{
    private const int SchedulesAtOnce = 64;

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Takes one step for each of the schedules that have been due longest.</summary>
    /// <exception cref="CommandFailedException">The log takes no commands now.</exception>
    public async Task<NextRun> StepAsync(CancellationToken cancellation)
    {
        var answer = await replica.ReadAsync(new DueSchedulesQuery(NowUnixMs, SchedulesAtOnce), Consistency.Local, cancellation);
        var due = (DueSchedules)answer.Result!;
        await Task.WhenAll(due.Schedules.Select(schedule => StepAsync(schedule, cancellation)));
        return due.NextDueUnixMs is { } next ? NextRun.At(next, time, LongestPause) : NextRun.WhenWoken;
    }

    private async Task StepAsync(StoredSchedule schedule, CancellationToken cancellation)
    {
        var step = await PlanAsync(schedule, cancellation);
        if (step.Run is { HasFired: true })
        {
            if (await FireAsync(schedule, step, cancellation) is not { } instead)
            {
                return;
            }

            step = instead;
        }

        var answer = await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), ScheduleKinds.ToWire(step)), cancellation);
        if (answer.Failure?.Code == Code.Conflict)
        {
            return;
        }

        answer.EnsureSuccess();
        if (step.Problem.Length > 0 && step.Problem != schedule.Problem)
        {
            log.Warning("Schedule {0} cannot fire: {1}", schedule.Name, step.Problem);
        }
        else if (step.Run is { Outcome: RunOutcome.Missed } missed)
        {
            log.Warning("Schedule {0} has missed {1}.", schedule.Name, PlainText.Count(missed.Count, "occurrence", "occurrences"));
        }
    }

    private async Task<AdvanceSchedule> PlanAsync(StoredSchedule schedule, CancellationToken cancellation)
    {
        var isRunning = schedule is { Spec.Overlap: not OverlapPolicy.Allow, LastRunId: not "" }
            && await actions.IsRunningAsync(schedule.Spec.Action.Kind, schedule.LastRunId, cancellation);
        try
        {
            return new SchedulePlanner(schedule, ScheduleCalendar.Of(schedule).NextAfter, NowUnixMs).Plan(isRunning);
        }
        catch (FormatException unknownZone)
        {
            return SchedulePlanner.Hold(schedule, NowUnixMs, schedule.SettledUnixMs, unknownZone.Message);
        }
    }

    /// <returns>What to record instead if it is refused; null if it has fired. If the schedule has changed, that is refused too.</returns>
    private async Task<AdvanceSchedule?> FireAsync(StoredSchedule schedule, AdvanceSchedule step, CancellationToken cancellation)
    {
        var (action, run) = (schedule.Spec.Action, step.Run!);
        if (OwnerRights.Problem(auth(), schedule.Owner, KeyAccess.Write, ScheduleActions.PermissionOf(action)) is { } denied)
        {
            return SchedulePlanner.Fail(step, denied);
        }

        return (await actions.FireAsync(step, action, run, schedule.Owner, cancellation)).Failure switch
        {
            null => null,

            // An operator can make room, or deploy the saga's definition.
            { Code: Code.NoSpace or Code.NotFound } lack => SchedulePlanner.Hold(schedule, NowUnixMs, run.ScheduledUnixMs, lack.Message),
            { Code: Code.Invalid or Code.Conflict or Code.TooLarge } refused => SchedulePlanner.Fail(step, refused.Message),
            var transient => throw new CommandFailedException(transient),
        };
    }
}
