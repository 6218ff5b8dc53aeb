using ActorCluster.Client.Schedules;
using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Schedules;

/// <summary>Changes schedules for this node's clients. Each method throws a <see cref="CommandFailedException"/> for a refusal.</summary>
internal sealed class ScheduleService(IReplica replica, ScheduleActions actions, TimeProvider time)
{
    public async Task<StoredSchedule> PutAsync(PutSchedule put, CancellationToken cancellation)
    {
        RefusalOf(put)?.EnsureSuccess();
        if (CronText.AmbiguityOf(put.Spec.Timing.Cron) is { } ambiguity && !await HasSameCronAsync(put, cancellation))
        {
            Failures.Invalid($"schedule '{put.Name}': {ambiguity}").EnsureSuccess();
        }

        return (await ChangeAsync(put, cancellation))!;
    }

    /// <returns>The schedule afterwards; null if it is deleted.</returns>
    public async Task<StoredSchedule?> ChangeAsync(ScheduleOperation change, CancellationToken cancellation)
    {
        var answer = await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), ScheduleKinds.ToWire(change)), cancellation);
        return ((ScheduleChanged)answer.EnsureSuccess().Results[0].Local!).Schedule;
    }

    /// <summary>Fires a schedule now, whatever its state and its policies.</summary>
    /// <returns>The run's ID.</returns>
    public async Task<string> TriggerAsync(StoredSchedule schedule, string user, CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var run = new RunRecord(RunOutcome.Triggered, now.ToUnixTimeMilliseconds(), $"{schedule.Name}:{Guid.CreateVersion7(now):N}");
        var trigger = new TriggerSchedule(schedule.Name, run.Detail);
        (await actions.FireAsync(trigger, schedule.Spec.Action, run, user, cancellation)).EnsureSuccess();
        return run.Detail;
    }

    /// <summary>A stored expression keeps its meaning, so it can be put again, as with another target.</summary>
    private async Task<bool> HasSameCronAsync(PutSchedule put, CancellationToken cancellation)
    {
        var answer = await replica.ReadAsync(new ScheduleQuery(put.Name), Consistency.Linearizable, cancellation);
        return answer.Result is FoundSchedules { Schedules: [var stored] } && stored.Spec.Timing.Cron == put.Spec.Timing.Cron;
    }

    private Answer? RefusalOf(PutSchedule put)
    {
        if (put.Validate() is { } invalid)
        {
            return Failures.Invalid(invalid.Message);
        }

        try
        {
            _ = new ScheduleCalendar(put.Spec.Timing);
        }
        catch (FormatException wrong)
        {
            return Failures.Invalid($"schedule '{put.Name}': {wrong.Message}");
        }

        return actions.Refusal(put.Name, put.Spec.Action);
    }
}
