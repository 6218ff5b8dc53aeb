using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;

namespace ActorCluster.EntityFrameworkCore.Projecting.Rules;

/// <summary>
/// Decides which instance keeps a table, what the owner does next, and what a wait returns. It has no clock and does no I/O: the other
/// classes find out the facts, and do what it says.
/// <code>
/// standing back ⇄ waiting for the lock → takeover → checking → following
///                                           ↑__________|___________|      another build, a restore, a rebuild, an emptied table
/// </code>
/// Invariants: (1) a takeover that cannot trust the rows starts a check; (2) a sample is right only if it has drawn from the streams and
/// no comparison has found a wrong row; (3) a strict wait returns only with no check, no lag and an accepted author; (4) the highest
/// version that can write never stands back; (5) a wait ends unless the table gets further than it has been.
/// </summary>
internal static class TableMachine
{
    public const int MinStepRows = 16;
    public const int MaxStepRows = 1000;

    /// <summary>A check goes by the keys' hashes, so its first rows are a random sample of the rows.</summary>
    public const int SampleRows = 2000;

    /// <summary>Rows cannot show a stream that lacks one. So the sample also draws streams from this many parts of the topic.</summary>
    public const int SamplePlaces = 100;

    /// <summary>An owner's pauses after these failures add up to about three seconds.</summary>
    private const int MaxFailedRuns = 6;

    /// <summary>A test can skip a day between two polls, so the time alone does not show that a table is stuck.</summary>
    private const int MinIdlePolls = 15;

    /// <summary>A rebuild changes the owner twice. More changes than that, which get no further, are the retries of a failure.</summary>
    private const int MaxIdleTakeovers = 2;

    /// <summary>Turns a check's finished share into an obstacle's mark.</summary>
    private const double MarksPerCheck = 1e15;

    /// <summary>New events wait for a step, so its size adapts to take about this long.</summary>
    private static readonly TimeSpan StepTime = TimeSpan.FromMilliseconds(100);

    /// <summary>A step seems very long if a test has skipped time during it.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>The lock of a dead instance has expired by then.</summary>
    private static readonly TimeSpan LockExpiry = TimeSpan.FromSeconds(12);

    /// <summary>Longer than a runner's longest pause between two attempts.</summary>
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ShortOutage = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TailInterval = TimeSpan.FromSeconds(1);
    private static readonly Backoff RetryPauses = Backoff.OfMilliseconds(1000, 60_000);

    /// <summary>Each change of the version costs a check, so a version that keeps failing comes back less and less often.</summary>
    private static readonly Backoff ComebackPauses = new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(1));

    /// <param name="unreadableFor">How long the instance has been unable to read all of the table's columns.</param>
    /// <param name="failedRuns">How often in a row it has failed as the owner.</param>
    /// <param name="sinceFailure">The time since the last of those.</param>
    public static bool CanWrite(TimeSpan unreadableFor, int failedRuns, TimeSpan sinceFailure) =>
        unreadableFor < ShortOutage && (failedRuns < MaxFailedRuns || sinceFailure >= ComebackPauses.After(failedRuns - MaxFailedRuns + 1));

    /// <summary>Whether an instance leaves the table to another one. If none can write, all keep trying.</summary>
    public static bool StandsBack(TableVersion own, IEnumerable<TableVersion> others) =>
        others.Any(other => other.CanWrite && (!own.CanWrite || other.Version > own.Version));

    /// <param name="tag">Names the build that has written the rows.</param>
    /// <param name="own">This instance.</param>
    /// <param name="others">The service's other running instances.</param>
    public static RowAuthor AuthorOf(long tag, TableVersion own, IEnumerable<TableVersion> others) =>
        others.Append(own).Any(each => each.Tag == tag && each.Version >= own.Version) ? RowAuthor.Accepted : RowAuthor.Superseded;

    /// <summary>Without an order, another build's rows count while that build keeps the table, as during a rolling deployment.</summary>
    public static bool AwaitsTakeover(RowAuthor author, LockFacts held) => author == RowAuthor.Superseded
        || (author == RowAuthor.Other && (held.IsOwner || (!held.IsAuthorAlive && held.WaitedFor <= LockExpiry)));

    /// <summary>The progress with which a new owner begins.</summary>
    public static ProjectionProgress TakeOver(ProjectionProgress stored, TakeoverFacts facts)
    {
        if (facts.End.IsOfOtherTenant(stored))
        {
            return ProjectionProgress.Start with { Erasure = 0, Tenant = facts.End.Tenant };
        }

        var next = facts.Rewound ?? stored;
        next = stored.IsEmptied ? next with { Witness = null } : next;

        // No stream has the events of a deleted topic, so no row needs them.
        next = next.Position < facts.FirstOffset - 1 ? next with { Position = facts.FirstOffset - 1, PublishedAtUnixMs = null } : next;

        // A stream whose erasure is undone has its events behind the position, so only a check finds that its row is missing.
        // The table then follows all erasures again, because the log no longer has the one at which it stood.
        next = facts.IsErasureUndone ? next with { Erasure = 0, ListedErasure = null } : next;
        var areRowsWrong = facts.Rewound is not null || stored.IsEmptied || facts.IsErasureUndone;
        return areRowsWrong || facts.HasOthersRows
            ? next with { Check = new(CheckPhase.Rows, Cursor: 0, IsUrgent: areRowsWrong || stored.Check?.IsUrgent == true) }
            : next;
    }

    /// <summary>Only the position is compared with a restored cluster, so neither a row nor a deletion ahead of it is trusted.</summary>
    public static RowCheck? CheckAfterTakeover(ProjectionProgress before, ProjectionProgress after, bool hasRowsAhead)
    {
        if (before.DeletedThrough > after.Position && after.Check?.Phase != CheckPhase.Rows)
        {
            return new(CheckPhase.Events, Cursor: 0, IsUrgent: true);
        }

        return after.Check ?? (hasRowsAhead ? new(CheckPhase.End, Cursor: 0, IsUrgent: true) : null);
    }

    /// <summary>Parked streams come first: after a fix, they make room below the limit.</summary>
    /// <returns>The next step and its time, which is <see cref="TimeSpan.MaxValue"/> if there is nothing to do.</returns>
    public static (TableStep Step, TimeSpan At) Next(RunState run, ProjectionProgress progress, bool hasErasures, TimeSpan now)
    {
        var retryAt = progress.Parked > 0 ? run.RetryAt : TimeSpan.MaxValue;
        if (hasErasures && retryAt > now)
        {
            return (TableStep.FollowErasures, now);
        }

        if (progress.Check is not { } check || retryAt <= now || retryAt < run.CheckAt)
        {
            return (TableStep.RetryParked, retryAt);
        }

        var draws = check is { Finding: CheckFinding.None, IsUrgent: false } && run is { RightStreams: >= SampleRows }
            && run.SampledPlaces < SamplePlaces;
        return (draws ? TableStep.Sample : TableStep.Check, run.CheckAt);
    }

    /// <summary>The check as a step stores it, together with that step's rows.</summary>
    public static RowCheck Judge(RunState run, RowCheck check, bool hasWrongRow) => check switch
    {
        _ when hasWrongRow => check with { Finding = CheckFinding.WrongRow },
        { Finding: CheckFinding.None } when run.SampledPlaces >= SamplePlaces => check with { Finding = CheckFinding.RightSample },
        _ => check,
    };

    /// <summary>A routine check leaves half of the time to the application, unless it is hurried.</summary>
    public static RunState AfterCheck(RunState run, TableStep step, int rightStreams, bool isHurried, TimeSpan took, TimeSpan now)
    {
        var next = run with
        {
            RightStreams = run.RightStreams + rightStreams,
            CheckAt = isHurried ? TimeSpan.Zero : now + (took < LongestPause ? took : LongestPause),
        };
        if (step == TableStep.Sample)
        {
            return next with { SampledPlaces = run.SampledPlaces + 1 };
        }

        var rows = took > 2 * StepTime ? run.StepRows / 2 : took < StepTime ? 2 * run.StepRows : run.StepRows;
        return next with { StepRows = Math.Clamp(rows, MinStepRows, MaxStepRows) };
    }

    /// <summary>The end of an erasure or a check retries too, but does not count as a timed retry.</summary>
    /// <returns>The state, and whether the position has stood still since the last timed retry.</returns>
    public static (RunState Run, bool IsAtRest) BeforeRetry(RunState run, ProjectionProgress progress, TimeSpan now)
    {
        if (progress.Parked == 0 || run.RetryAt > now)
        {
            return (run, false);
        }

        var retries = run.Retries + 1;
        var next = run with { Retries = retries, RetryAt = now + RetryPauses.After(retries), RetriedAtPosition = progress.Position };
        return (next, run.RetriedAtPosition == progress.Position);
    }

    /// <summary>A newly parked stream is retried soon.</summary>
    public static RunState AfterCommit(RunState run, ProjectionProgress before, ProjectionProgress after, TimeSpan now)
    {
        var soon = now + RetryPauses.First;
        return after.Parked <= before.Parked
            ? run
            : run with { RetryAt = before.Parked > 0 && run.RetryAt < soon ? run.RetryAt : soon, Retries = 0 };
    }

    /// <summary>An operator's request makes the retry due.</summary>
    public static RunState AfterPoll(RunState run, ProjectionProgress stored) =>
        stored.RetryRequest == run.RetryRequest ? run : run with { RetryRequest = stored.RetryRequest, RetryAt = TimeSpan.Zero };

    public static (WaitState Wait, WaitVerdict Verdict) Wait(WaitState wait, WaitFacts facts)
    {
        var progress = facts.Progress;
        if (wait.Target is not { } target)
        {
            return Blocked(wait, facts, new(WaitCause.Restore));
        }

        if (!wait.AcceptsOutdated && FindOutdated(wait, facts) is { } outdated)
        {
            var mayPass = wait.IsForOneRow && outdated.Cause != WaitCause.Takeover;
            if (mayPass && facts.HasOwnRow is null)
            {
                return (wait, WaitVerdict.ReadOwnRow);
            }

            if (!mayPass || facts.HasOwnRow == false)
            {
                return Blocked(wait, facts, outdated);
            }
        }

        // Later erasures must not prolong the wait. After a restore, the table's last erasure can begin above the cluster's.
        if (progress.Erasure is { } followed && target.LastErasure is { } last
            && followed != last && (followed < last || followed == wait.FirstErasure))
        {
            return Blocked(wait, facts, new(WaitCause.Erasure, followed) { Position = progress.Position });
        }

        if (progress.Position < target.LastOffset && !wait.IsTailErased)
        {
            return facts.Now - wait.TailReadAt >= TailInterval
                ? (wait, WaitVerdict.ReadTail)
                : Blocked(wait, facts, new(WaitCause.Events, progress.Position));
        }

        // A caller that accepts parked streams still needs the rows whose conflict is only temporary, but not later ones.
        wait = wait with { UndecidedThrough = wait.UndecidedThrough ?? progress.UndecidedThrough };
        if (progress.UndecidedThrough is not null && (!wait.AcceptsParked || progress.Position < wait.UndecidedThrough))
        {
            return Blocked(wait, facts, new(WaitCause.Events, progress.Position));
        }

        return (wait, progress.Parked > 0 && !wait.AcceptsParked ? WaitVerdict.RefuseParked : WaitVerdict.Return);
    }

    private static Obstacle? FindOutdated(WaitState wait, WaitFacts facts) => facts.Progress switch
    {
        _ when facts.Author == RowAuthor.Superseded => new(WaitCause.Takeover),
        { IsEmptied: true } => new(WaitCause.Emptied),
        { Check: { } check } when !(wait.AcceptsSample && check.IsPrecaution) =>
            new(WaitCause.Check, (long)(MarksPerCheck * check.ShareDone(facts.Progress.Position)), check.Step),
        _ when wait is { IsForOneRow: false, MayTakeOver: true } && AwaitsTakeover(facts.Author, facts.Lock) => new(WaitCause.Takeover),
        _ => null,
    };

    /// <summary>
    /// A higher mark is always progress. So is any other change, such as a check's next step or a rebuild's first events, unless the owner
    /// fails: each retry takes the table over again, and repeats those steps.
    /// </summary>
    private static (WaitState, WaitVerdict) Blocked(WaitState wait, WaitFacts facts, Obstacle obstacle)
    {
        var isFurther = !wait.HighestMarks.TryGetValue(obstacle.Cause, out var highest) || obstacle.Mark > highest;
        var hasNewOwner = facts.Progress.Owner != wait.Owner;
        var next = wait with { Obstacle = obstacle, Owner = facts.Progress.Owner };
        next = isFurther
            ? next with { HighestMarks = wait.HighestMarks.SetItem(obstacle.Cause, obstacle.Mark), IdleTakeovers = 0 }
            : next with { IdleTakeovers = wait.IdleTakeovers + (hasNewOwner ? 1 : 0) };

        var isRetry = facts.HasFailure || next.IdleTakeovers > MaxIdleTakeovers;
        var hasMoved = isFurther || (obstacle != wait.Obstacle && !isRetry);
        next = hasMoved ? next with { IdlePolls = 0, MovedAt = facts.Now } : next with { IdlePolls = wait.IdlePolls + 1 };
        var isStuck = next.IdlePolls >= MinIdlePolls && facts.Now - next.MovedAt >= (facts.HasFailure ? FailureTimeout : wait.StuckTimeout);
        return (next, isStuck ? WaitVerdict.Stuck : WaitVerdict.Pause);
    }
}
