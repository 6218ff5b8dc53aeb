using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// What a leader must assume of calls that an earlier one has made without a trace in the log, and what it owes to a later one.
/// </summary>
internal static class EarlierCalls
{
    /// <summary>A leader makes a retry only if it has surely led this shortly before the retry was due.</summary>
    private const long ConfirmedWithinMs = 1000;

    /// <summary>Two members can be off the agreed time in opposite directions.</summary>
    public const long ClocksDifferByMs = 2 * AgreedTime.ToleranceMs;

    /// <summary>A step may have hours, and its call may have died with its node.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(1);

    /// <summary>The steps that an earlier leader may have called, or may still call before it learns that it is deposed.</summary>
    public static OpenStep[] DoubtsOf(SagaState saga, long nowUnixMs) =>
    [
        .. FlowRules.OpenSteps(saga)
            .Where(open => open.Wait == SagaWait.None && open.DueUnixMs - nowUnixMs <= ConfirmedWithinMs + ClocksDifferByMs),
    ];

    /// <summary>Whether a later leader could have ruled out this call in <see cref="DoubtsOf"/>.</summary>
    public static bool NeedsConfirmation(OpenStep step, long ledAtUnixMs) => step.DueUnixMs - ledAtUnixMs > ConfirmedWithinMs;

    /// <summary>
    /// When a call of an action is over that may have been under way as its saga began to be undone; 0 if there can be no such call.
    /// </summary>
    public static long OverAt(SagaState saga, OpenStep step, TimeSpan timeout)
    {
        var mayBeUnderWay = saga.Status == SagaStatus.Compensating && (saga.Flow is null
            ? saga.History.LastOrDefault(entry => entry.Outcome != "mended") is { Compensating: false, Outcome: "failed" } last
                && last.Step == step.Step && last.Error.StartsWith(SagaInterventions.Canceled, StringComparison.Ordinal)
            : !step.Compensating);
        return mayBeUnderWay
            ? saga.History.First(entry => entry.Outcome is "canceled" or "failed").AtUnixMs
                + (long)(timeout < s_longestWait ? timeout : s_longestWait).TotalMilliseconds
            : 0;
    }
}
