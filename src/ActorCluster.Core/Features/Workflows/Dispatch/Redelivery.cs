using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>Decides what becomes of items that a worker has not completed: another attempt after a back-off, or parking.</summary>
internal class Redelivery(RuleContext context, Dispatcher work)
{
    /// <summary>With the back-off, this gives a deployment about 20 minutes to bring up a worker that accepts the item.</summary>
    public const int MaxAbandons = 30;

    /// <summary>A worker that stops in order waits this long for its activities: 30 s in the JavaScript SDK, and a little more.</summary>
    public const long OrderlyGraceMs = 35_000;

    /// <summary>Behind a proxy, a crash can look like an orderly stop. So an item's further interruptions count as losses.</summary>
    private const int MaxFreeInterruptions = 10;

    private const long FirstBackoffMs = 50;
    private const long MaxBackoffMs = 60_000;

    /// <summary>The worker may still complete the items that it has received, for a short time. The others go elsewhere at once.</summary>
    public void Close(WorkerSlots worker, long lastSentLease, bool isOrderly)
    {
        work.Save(worker.Worker with
        {
            GraceEndUnixMs = context.NowUnixMs + Math.Max(1, worker.Worker.Limits.GraceMs),
            IsStopping = worker.Worker.IsStopping || isOrderly,
        });
        worker.After(lastSentLease).ToList().ForEach(work.Offer);
        work.Overruns.EndAfter(worker.Worker.Id, lastSentLease);
        foreach (var activity in worker.After(0).Where(item => isOrderly && item.Kind == WorkKind.Activity).ToList())
        {
            work.Update(activity with { HeldUntilUnixMs = context.NowUnixMs + OrderlyGraceMs });
        }
    }

    public void Expire(WorkerSlots worker)
    {
        work.Save(worker.Worker with { GraceEndUnixMs = Math.Max(1, context.NowUnixMs) });
        TakeBackOverdue(worker);
    }

    /// <summary>The worker has stopped in order, and will send no more results.</summary>
    public void Release(WorkerSlots worker)
    {
        work.Save(worker.Worker with { GraceEndUnixMs = Math.Max(1, context.NowUnixMs), IsStopping = true });
        TakeBack(worker, [.. worker.After(0)]);
    }

    public int TakeBackOverdue(WorkerSlots worker) =>
        TakeBack(worker, [.. worker.After(0).Where(item => worker.DeadlineOf(item) <= context.NowUnixMs)]);

    public void Abandon(WorkItem item, string reason)
    {
        var abandons = item.Abandons + 1;
        item = Explained(item, WorkCause.Abandoned, reason);
        if (abandons >= MaxAbandons)
        {
            work.Park(item, $"workers have given it back {abandons} times: {reason}");
        }
        else
        {
            work.Delay(item with { Abandons = abandons }, AfterBackoff(item, abandons - 1));
        }
    }

    /// <summary>Gives an item a new attempt now, and forgets its earlier failures.</summary>
    public void Restart(WorkItem item)
    {
        // A queued item must leave its queue under the name that it has there.
        work.Offer(work.Late.Keep(item));
        work.Offer(work.Find(item.Key)! with { Losses = 0, Abandons = 0, IsSuspect = false, RunsAlone = false, DroppedFrom = [] });
    }

    private int TakeBack(WorkerSlots worker, List<WorkItem> items)
    {
        var hadCompany = worker.Count > 1;
        foreach (var item in items.Select(work.Late.Keep))
        {
            if (worker.Worker is { IsClosed: true, IsStopping: true } && item.Abandons < MaxFreeInterruptions)
            {
                const string error = "its worker, or that worker's node, has stopped";
                work.Offer(Explained(item, WorkCause.Interrupted, error) with { Abandons = item.Abandons + 1 });
            }
            else
            {
                Lose(item, worker.Worker, hadCompany);
            }
        }

        return items.Count;
    }

    private void Lose(WorkItem item, Worker worker, bool hadCompany)
    {
        var losses = item.Losses + 1;
        var most = worker.Limits.MaxAttempts;
        var cause = worker.IsClosed ? "was lost"
            : $"exceeded actorcluster.workflows.{(item.Kind == WorkKind.Turn ? "turn" : "activity")}-timeout";
        var explained = Explained(item, worker.IsClosed ? WorkCause.Lost : WorkCause.TimedOut, $"its worker {cause}");
        var lost = explained with { Losses = losses, IsSuspect = losses + 1 >= most };

        if (losses >= most && !MayBeInnocent(item, worker, hadCompany))
        {
            work.Park(lost, $"{losses} attempts gave no result (actorcluster.workflows.max-attempts); the last worker {cause}");
        }
        else if (losses >= most)
        {
            work.Offer(lost with { RunsAlone = true });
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

    /// <summary>Any item of a worker may have killed it, or kept it too busy for a turn.</summary>
    protected virtual bool MayBeInnocent(WorkItem item, Worker worker, bool hadCompany) =>
        hadCompany && (worker.IsClosed || item.Kind == WorkKind.Turn);

    /// <summary>A blocked turn keeps the cause that an operator must fix.</summary>
    protected virtual WorkItem Explained(WorkItem item, WorkCause cause, string error) =>
        item.IsBlocked ? item : item with { Cause = cause, LastError = error };

    /// <summary>The lease's number spreads the items of one worker over time, so that they do not meet again.</summary>
    private long AfterBackoff(WorkItem item, long doublings)
    {
        var backoffMs = Math.Min(FirstBackoffMs << (int)Math.Min(doublings, 20), MaxBackoffMs);
        return context.NowUnixMs + (backoffMs / 2) + (item.Number * 7919 % backoffMs);
    }
}
