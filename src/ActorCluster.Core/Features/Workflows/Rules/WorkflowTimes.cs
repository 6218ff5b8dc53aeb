using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>What the log's clock does to workflows: timers, ends of leases, retention, and the filling of the index.</summary>
internal static class WorkflowTimes
{
    /// <summary>Bounds the time for which one entry holds up the others.</summary>
    private const int TimersPerEntry = 1000;

    public static long DueUnixMs(WorkflowStore workflows, long keepEndedMs) => Math.Min(
        workflows.Blocked.IsWaking || workflows.Index.IsBehind ? 0 : Math.Min(workflows.StateWaits.DueUnixMs, workflows.Work.DueUnixMs),
        workflows.Retention.DueUnixMs(keepEndedMs));

    /// <summary>Returns how many timers, leases, blocked turns, waits and ended instances were due.</summary>
    public static int Advance(WorkflowStore workflows, long keepEndedMs)
    {
        var count = workflows.Work.Workers.Sum(workflows.Activities.TimeOut);
        count += workflows.Work.Workers.Sum(workflows.Redelivery.TakeBackOverdue) + workflows.Blocked.ContinueWaking();
        count += workflows.Work.Limits.Advance() + workflows.StateWaits.ContinueWaking();
        count += workflows.Work.Circuits.RefuseQueued((item, refusal) => workflows.Activities.Close(item, Activities.Failed(refusal)));
        var commits = new TurnCommits(workflows.Context);
        foreach (var due in workflows.Work.Due(TimersPerEntry))
        {
            // An earlier timer may have woken a turn, or released a compensation.
            var item = due.Kind is WorkKind.Turn or WorkKind.Activity ? workflows.Work.Find(due.Key) : due;
            count += item?.State == due.State && item.Number <= workflows.NowUnixMs && Fire(workflows, item, commits) ? 1 : 0;
        }

        workflows.Index.ContinueFilling();
        return count + workflows.Retention.Advance(keepEndedMs);
    }

    /// <summary>Timers from the wrong time keep the delay that they had left. Leases from that time are issued again.</summary>
    public static void Shift(RuleContext context, TimeShift shift)
    {
        if (context.Store.Get(WorkflowTables.Totals, []) is null)
        {
            return;
        }

        var workflows = context.Open<WorkflowStore>();
        foreach (var item in workflows.Work.DelayedBeyond(shift.ToUnixMs))
        {
            workflows.Work.Delay(item, shift.OfDeadline(item.Number, item.SinceUnixMs), item.State);
        }

        foreach (var worker in workflows.Work.Workers)
        {
            var isGraceAhead = worker.Worker.GraceEndUnixMs > shift.ToUnixMs;
            var ahead = worker.After(0).Where(item => isGraceAhead || IsAhead(item)).ToList();
            ahead.ForEach(item => workflows.Work.Offer(workflows.Work.Late.Keep(item)));
        }

        foreach (var ended in workflows.Instances.Ended.From(shift.ToUnixMs + 1, []))
        {
            workflows.Instances.Find(Encoding.UTF8.GetString(ended.Id))!.EndedUnixMs = shift.ToUnixMs;
        }

        workflows.StateWaits.EndSharedLooks();
        workflows.Retention.Restart();
        workflows.Work.Limits.MoveBackTo(shift.ToUnixMs);
        workflows.Flush();

        bool IsAhead(WorkItem lease) => Math.Max(lease.SinceUnixMs, lease.HeartbeatUnixMs) > shift.ToUnixMs
            || lease.HeldUntilUnixMs > shift.ToUnixMs + Redelivery.OrderlyGraceMs;
    }

    /// <summary>Returns false if the item stays due.</summary>
    private static bool Fire(WorkflowStore workflows, WorkItem due, TurnCommits commits)
    {
        switch (due.Kind)
        {
            case WorkKind.Timer:
                WorkflowInvariants.CheckTimer(due, workflows.NowUnixMs);
                workflows.Inboxes.Resolve(due, new(WorkflowEventKind.TimerFired) { DueUnixMs = due.Number });
                return true;
            case WorkKind.Wait:
                WorkflowInvariants.CheckTimer(due, workflows.NowUnixMs);
                workflows.StateWaits.PassDeadline(due);
                return true;
            case WorkKind.ScheduledMessage:
                var message = workflows.Store.Payload(due.Key.Encode())!;
                workflows.Work.Remove(due);
                workflows.Entities.Send(due.Key.Id, message with { DueUnixMs = 0 });
                return true;
            case WorkKind.Activity when due.State == WorkState.GivenUp:
                workflows.Work.Remove(due);
                return true;
            case WorkKind.Activity:
                return workflows.Activities.Resume(due, commits);
            default:
                workflows.Work.Offer(due);
                return true;
        }
    }
}
