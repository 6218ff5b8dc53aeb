using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>Decides what becomes of items that a worker has not completed: another attempt after a back-off, or parking.</summary>
internal sealed class Redelivery(RuleContext context, Dispatcher work)
{
    /// <summary>With the back-off, this gives a deployment about 20 minutes to bring up a worker that accepts the item.</summary>
    public const int MaxAbandons = 30;

    private const long FirstBackoffMs = 50;
    private const long MaxBackoffMs = 60_000;

    /// <summary>The worker may still complete the items that it has received, for a short time. The others go elsewhere at once.</summary>
    public void Close(WorkerSlots worker, long lastSentLease)
    {
        work.Save(worker.Worker with { GraceEndUnixMs = context.NowUnixMs + Math.Max(1, worker.Worker.Limits.GraceMs) });
        worker.After(lastSentLease).ToList().ForEach(work.Offer);
    }

    public void Expire(WorkerSlots worker)
    {
        work.Save(worker.Worker with { GraceEndUnixMs = Math.Max(1, context.NowUnixMs) });
        TakeBackOverdue(worker);
    }

    public int TakeBackOverdue(WorkerSlots worker)
    {
        List<WorkItem> overdue = [.. worker.After(0).Where(item => worker.DeadlineOf(item) <= context.NowUnixMs)];
        overdue.ForEach(item => Lose(item, worker.Worker));
        return overdue.Count;
    }

    public void Abandon(WorkItem item, string reason)
    {
        var abandons = item.Abandons + 1;
        if (abandons >= MaxAbandons)
        {
            work.Park(item, $"workers have given it back {abandons} times: {reason}");
        }
        else
        {
            work.Delay(item with { Abandons = abandons }, AfterBackoff(item, abandons - 1));
        }
    }

    private void Lose(WorkItem item, Worker worker)
    {
        var (losses, most) = (item.Losses + 1, worker.Limits.MaxAttempts);
        var lost = item with { Losses = losses, IsSuspect = losses + 1 >= most };
        if (losses >= most)
        {
            var cause = worker.IsClosed ? "was lost"
                : $"exceeded actorcluster.workflows.{(item.Kind == WorkKind.Turn ? "turn" : "activity")}-timeout";
            work.Park(lost, $"{losses} attempts gave no result (actorcluster.workflows.max-attempts); the last worker {cause}");
        }
        else if (losses == 1)
        {
            work.Offer(lost);
        }
        else
        {
            work.Delay(lost, AfterBackoff(item, losses));
        }
    }

    /// <summary>The lease's number spreads the items of one worker over time, so that they do not meet again.</summary>
    private long AfterBackoff(WorkItem item, long doublings)
    {
        var backoffMs = Math.Min(FirstBackoffMs << (int)Math.Min(doublings, 20), MaxBackoffMs);
        return context.NowUnixMs + (backoffMs / 2) + (item.Number * 7919 % backoffMs);
    }
}
