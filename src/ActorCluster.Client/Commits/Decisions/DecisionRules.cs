using ActorCluster.Client.Values;

namespace ActorCluster.Client.Commits.Decisions;

/// <summary>What follows an attempt at a decision.</summary>
internal enum Verdict
{
    Done,

    /// <summary>The code or the cluster has said no, and would say so again.</summary>
    Refused,

    /// <summary>Another writer came first, so the decision runs again.</summary>
    LostRace,

    /// <summary>The cluster cannot take the commit now, and the decision is not at fault.</summary>
    Outage,

    /// <summary>The commit may be applied, so the decision must not run again.</summary>
    Unknown,
}

/// <summary>The pure rules of <see cref="DecisionRunner"/>. A workflow's replay depends on its verdicts.</summary>
internal static class DecisionRules
{
    public const int MaxAttempts = 100;

    private const int LongestPauseMs = 200;

    private static readonly TimeSpan TooSlowToHold = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LostTimeBeforeClaim = TimeSpan.FromMilliseconds(250);

    /// <param name="attempt">The attempt that has just ended.</param>
    /// <param name="lostBefore">The condition of the race that the attempt before it has lost; null if it has lost none.</param>
    public static Verdict Judge(DecisionAttempt attempt, FailedCondition? lostBefore) => attempt switch
    {
        { Code: null } => Verdict.Done,

        // The other writer may be this commit's first copy, if its topics have forgotten the message IDs.
        { Code: ErrorCodes.OutcomeUnknown } or { Code: ErrorCodes.Conflict, MayBeDone: true } => Verdict.Unknown,
        { IsOutdated: true } => Verdict.LostRace,

        // Code that has read again and still expects the same has lost no race, and would fail for ever.
        { Code: ErrorCodes.Conflict, Condition: { } condition } when condition != lostBefore => Verdict.LostRace,
        _ => IsOutage(attempt.Code) ? Verdict.Outage : Verdict.Refused,
    };

    /// <summary>Whether time or an operator ends the cause of an error.</summary>
    public static bool IsOutage(string? code) =>
        code is ErrorCodes.Unavailable or ErrorCodes.NoSpace or ErrorCodes.TooManyRequests or ErrorCodes.PermissionDenied;

    /// <summary>Whether a commit was refused before its conditions were checked. An outdated cache may then be the cause.</summary>
    public static bool IsRefusedForContent(Exception? failure) =>
        failure is ActorClusterException { Code: ErrorCodes.Invalid or ErrorCodes.TooLarge, FollowsLostResponse: false };

    /// <summary>A loser tries again at once, and backs off only if it keeps losing.</summary>
    /// <param name="losses">How many races the decision has lost.</param>
    /// <param name="random">From 0 to 1, so that two instances do not collide again.</param>
    public static TimeSpan PauseAfter(int losses, double random) =>
        TimeSpan.FromMilliseconds((int)(random * Math.Min(LongestPauseMs, losses * losses / 16)));

    /// <summary>How long others wait for a decision that took this long and has lost. They do not wait for a very slow one.</summary>
    public static TimeSpan HoldFor(TimeSpan took) => took < TooSlowToHold ? 2 * took : TimeSpan.Zero;

    /// <summary>As <see cref="HoldFor"/>, for other instances. They wait only for a decision that keeps losing.</summary>
    public static TimeSpan ClaimAfter(int losses, TimeSpan took) =>
        losses > 1 && losses * took >= LostTimeBeforeClaim ? HoldFor(took) : TimeSpan.Zero;
}
