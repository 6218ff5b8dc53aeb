using System.Globalization;

namespace ActorCluster.Core.Schedules;

/// <summary>
/// Decides the next step of a schedule that is due. For one that fires hourly, after an outage from 9:30 to 12:30:
/// <code>
/// missed once  → 10:00 and 11:00 are missed, 12:00 fires
/// missed all   → 10:00, 11:00 and 12:00 fire, one entry each
/// missed skip  → all three are missed
/// </code>
/// </summary>
/// <param name="schedule">The schedule.</param>
/// <param name="nextAfter">Its first occurrence after a time; null if there is none.</param>
/// <param name="nowUnixMs">The leader's time.</param>
internal sealed class SchedulePlanner(StoredSchedule schedule, Func<long, long?> nextAfter, long nowUnixMs)
{
    /// <summary>An occurrence that is at most this late fires under every policy. That covers a failover.</summary>
    public const long GraceMs = 60_000;

    /// <summary>A run hangs if it is this old, and has cost <see cref="SkipsOfProblem"/> occurrences. A few skips are routine.</summary>
    private const long HangsAfterMs = 3_600_000;
    private const int SkipsOfProblem = 3;
    private const long ShortestHoldMs = 1000;
    private const long LongestHoldMs = 30_000;
    private const int MaxMissedInOneStep = 100_000;

    /// <summary>Keeps all occurrences, and has the leader look again after a pause that grows with the delay.</summary>
    public static AdvanceSchedule Hold(StoredSchedule schedule, long nowUnixMs, long sinceUnixMs, string problem) => new(
        schedule.Name, schedule.Stamp, nowUnixMs + Math.Clamp((nowUnixMs - sinceUnixMs) / 4, ShortestHoldMs, LongestHoldMs), null, problem);

    /// <summary>Settles the occurrence of a decision to fire without its run.</summary>
    public static AdvanceSchedule Fail(AdvanceSchedule firing, string problem) =>
        firing with { Run = firing.Run! with { Outcome = RunOutcome.Failed, Detail = problem }, Problem = problem };

    /// <param name="isRunning">Whether the latest run has not ended.</param>
    public AdvanceSchedule Plan(bool isRunning)
    {
        var next = nextAfter(schedule.SettledUnixMs);
        if (next is not { } first || first > nowUnixMs)
        {
            return new(schedule.Name, schedule.Stamp, next ?? 0);
        }

        return Missed(first) is { } missed ? Settle(missed) : (isRunning, schedule.Spec.Overlap) switch
        {
            (true, OverlapPolicy.Skip) => Skip(first),
            (true, OverlapPolicy.Wait) => Hold(schedule, nowUnixMs, first, ""),
            _ => Settle(new(RunOutcome.Started, first, $"{schedule.Name}:{Format(first, "yyyyMMdd'T'HHmmss.FFF'Z'")}")),
        };
    }

    private static string Format(long unixMs, string format) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString(format, CultureInfo.InvariantCulture);

    private AdvanceSchedule Settle(RunRecord run) => new(schedule.Name, schedule.Stamp, nextAfter(run.ScheduledUnixMs) ?? 0, run);

    private AdvanceSchedule Skip(long occurrence)
    {
        var reason = $"'{schedule.LastRunId}' has not ended";
        var sinceRun = schedule.Recent.TakeWhile(each => !each.HasFired);
        var skips = 1 + sinceRun.Where(each => each.Outcome == RunOutcome.Skipped).Sum(each => each.Count);
        var ageMs = occurrence - (schedule.Recent.FirstOrDefault(each => each.HasFired)?.ScheduledUnixMs ?? 0);
        var problem = skips >= SkipsOfProblem && ageMs >= HangsAfterMs ? $"its run {reason}, so each occurrence is skipped" : "";
        return Settle(new(RunOutcome.Skipped, occurrence, reason)) with { Problem = problem };
    }

    /// <summary>The occurrences from the first one on that the policy drops; null if the first one fires.</summary>
    private RunRecord? Missed(long first)
    {
        var (policy, last, count) = (schedule.Spec.Missed, first, 0);
        for (long? each = first; policy != MissedPolicy.All && count < MaxMissedInOneStep && IsLate(each); count++)
        {
            var following = nextAfter(each!.Value);
            if (policy == MissedPolicy.Once && !IsLate(following))
            {
                break;
            }

            (last, each) = (each.Value, following);
        }

        return count == 0 ? null : new(RunOutcome.Missed, last, $"more than a minute late, from {Format(first, "u")} on", count);
    }

    private bool IsLate(long? unixMs) => unixMs < nowUnixMs - GraceMs;
}
