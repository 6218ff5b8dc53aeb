using ActorCluster.Core.Workflows.Dispatch;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Keeps an outage of the cluster from counting against the timeouts of activities. An outage shows as a new term, or as a timeout that
/// no entry has handled in time. It began no earlier than the last operation, so each running attempt gets the time since then back.
/// <code>
/// timeout 30 s:   lease at 0 s, last operation at 20 s, new term at 50 s   →   fails at 30 + 30 + 5 s
/// </code>
/// </summary>
internal class Outages(WorkflowStore workflows)
{
    /// <summary>The time for a worker to reach a node again after an outage.</summary>
    public const long ReconnectMs = 5000;

    /// <summary>A leader that works handles a timeout sooner than this.</summary>
    private const long LateMs = 1000;

    /// <summary>Runs before each operation.</summary>
    public virtual void ExtendTimeouts()
    {
        var totals = workflows.Totals;
        var term = workflows.Context.Entry.Term.Value;
        var silentMs = Math.Max(0, workflows.NowUnixMs - totals.LastOperationUnixMs);
        if (term != totals.LastTerm || (silentMs > LateMs && workflows.Work.Workers.Any(HasMissedTimeout)))
        {
            foreach (var attempt in workflows.Work.Workers.SelectMany(ActivitiesOf).ToList())
            {
                workflows.Work.Update(Extended(attempt, silentMs));
            }
        }

        totals.LastTerm = term;
        totals.LastOperationUnixMs = workflows.NowUnixMs;
    }

    /// <summary>Whether an activity whose deadline is noticed this late gets another attempt, instead of failing.</summary>
    public virtual bool NeedsNewAttempt(long lateMs) => false;

    private static IEnumerable<WorkItem> ActivitiesOf(WorkerSlots worker) => worker.After(0).Where(item => item.Kind == WorkKind.Activity);

    private bool HasMissedTimeout(WorkerSlots worker) =>
        ActivitiesOf(worker).Any(attempt => worker.FirstTimeoutOf(attempt) < workflows.NowUnixMs - LateMs);

    private WorkItem Extended(WorkItem attempt, long silentMs)
    {
        var runningMs = Math.Max(0, workflows.NowUnixMs - attempt.SinceUnixMs);
        return attempt with
        {
            OutageMs = Math.Min(attempt.OutageMs + silentMs, runningMs) + ReconnectMs,
            HeartbeatUnixMs = attempt.HeartbeatTimeoutMs > 0 ? workflows.NowUnixMs + ReconnectMs : attempt.HeartbeatUnixMs,
        };
    }
}
