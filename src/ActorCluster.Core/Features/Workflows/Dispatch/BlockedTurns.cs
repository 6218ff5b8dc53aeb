using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>
/// Finds a worker for turns that changed code could not replay. Such a turn tries each connected worker, and each that connects later.
/// Code can also change within a worker, so the turn is tried again after a quarter of the time that it has been blocked.
/// </summary>
internal sealed class BlockedTurns(RuleContext context, Dispatcher work, Totals totals)
{
    private const long NextWorkerPauseMs = 50;
    private const long MinPauseMs = 500;
    private const long MaxPauseForUntriedMs = 5000;
    private const long MaxPauseMs = 3_600_000;

    /// <summary>A flagged turn waits for an event or a new worker, and not for time.</summary>
    private const long FlagPauseMs = 3650 * 86_400_000L;

    /// <summary>Bounds the time for which one entry holds up the others.</summary>
    private const int WakesPerEntry = 1000;

    /// <summary>Whether <see cref="ContinueWaking"/> has work.</summary>
    public bool IsWaking => totals is { Blocked: > 0, WakeBlockedFrom: not null };

    /// <summary>Whether the last worker that had a blocked turn has found that its code waits for nothing durable.</summary>
    public static bool IsStalled(IStoreReader rows, WorkItem turn) =>
        turn.IsBlocked && rows.Get(WorkflowTables.Blocked, turn.Key.Encode()) is { Length: > 0 };

    public void Block(WorkItem lease, string error, bool isStalled = false)
    {
        var now = context.NowUnixMs;
        Count(lease, isStalled);
        var turn = lease with
        {
            Cause = WorkCause.ChangedCode,
            LastError = error,
            BlockedSinceUnixMs = lease.IsBlocked ? lease.BlockedSinceUnixMs : Math.Max(1, now),
            Drops = lease.Drops + 1,
            DroppedFrom = [.. lease.DroppedFrom.Where(id => work.FindWorker(id) is not null).Append(lease.Worker).Distinct()],

            // A worker has responded, so the turn is no poison.
            Losses = 0,
            IsSuspect = false,
            RunsAlone = false,
        };

        // If the same worker has had it before, then the untried ones were busy, or have connected during the lease.
        var hasUntried = HasUntriedWorker(turn);
        var triesNextWorker = hasUntried && !lease.DroppedFrom.Contains(lease.Worker);
        var pauseMs = Math.Clamp((now - turn.BlockedSinceUnixMs) / 4, MinPauseMs, hasUntried ? MaxPauseForUntriedMs : MaxPauseMs);
        work.Delay(turn, now + (triesNextWorker ? NextWorkerPauseMs : pauseMs));
    }

    /// <summary>
    /// Shows an instance as stalled without holding it up. The turn has no events. It runs when one arrives or a worker connects, which may
    /// have the fix, and its end removes the problem.
    /// </summary>
    public void Flag(WorkItem turn, string cause)
    {
        Count(turn, isStalled: true);
        var flagged = turn with
        {
            Cause = WorkCause.ChangedCode,
            LastError = cause,
            BlockedSinceUnixMs = Math.Max(1, context.NowUnixMs),
            DroppedFrom = [.. work.Serving(QueueName.Of(turn)).Select(each => each.Worker.Id).Order()],
        };
        work.Delay(flagged, context.NowUnixMs + FlagPauseMs);
    }

    /// <summary>Begins to offer the blocked turns to a worker that has connected.</summary>
    public void Wake()
    {
        if (totals.Blocked > 0)
        {
            totals.WakeBlockedFrom = "";
            ContinueWaking();
        }
    }

    /// <summary>Returns how many turns it has looked at.</summary>
    public int ContinueWaking()
    {
        if (!IsWaking)
        {
            return 0;
        }

        var rows = context.Store.Rows(WorkflowTables.Blocked, WorkflowTables.KeyOf(totals.WakeBlockedFrom!).Span.ToArray(), []);
        List<WorkKey> keys = [.. rows.Take(WakesPerEntry + 1).Select(row => WorkKey.Decode(row.Key))];
        totals.WakeBlockedFrom = keys.Count > WakesPerEntry ? keys[^1].Id : null;
        foreach (var key in keys.Take(WakesPerEntry))
        {
            if (work.Find(key) is { State: WorkState.Delayed } turn && HasUntriedWorker(turn))
            {
                work.Offer(turn);
            }
        }

        return keys.Count;
    }

    private void Count(WorkItem turn, bool isStalled)
    {
        var wasStalled = IsStalled(context.Store, turn);
        if (!turn.IsBlocked || wasStalled != isStalled)
        {
            context.Store.Put(WorkflowTables.Blocked, turn.Key.Encode(), isStalled ? [1] : []);
            totals.Stalled += (isStalled ? 1 : 0) - (wasStalled ? 1 : 0);
        }

        if (!turn.IsBlocked)
        {
            totals.WakeBlockedFrom = totals.Blocked++ == 0 ? null : totals.WakeBlockedFrom;
            work.ParkingChanged(turn.Key.Id);
        }
    }

    private bool HasUntriedWorker(WorkItem turn) =>
        work.Serving(QueueName.Of(turn)).Any(each => !turn.DroppedFrom.Contains(each.Worker.Id));
}
