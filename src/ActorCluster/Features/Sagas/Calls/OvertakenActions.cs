using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// Has a compensation repeated if it has overtaken an action of this node. A new leader cannot tell a former one that is cut off from a
/// dead one, so the former leader checks once its action has returned and it reaches a majority again. Safe for use by many threads.
/// </summary>
internal sealed class OvertakenActions(
    IReplica replica, RunningActions own, SagaWarnings? warnings, TimeProvider time, CancellationToken stopping)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WarnFor = TimeSpan.FromHours(1);

    /// <summary>When this node's term ended.</summary>
    public DateTimeOffset Since { get; } = time.GetUtcNow();

    /// <summary>The action still counts as running meanwhile, so a leader that hears this node begins no compensation.</summary>
    /// <param name="called">The saga at the step whose action has just returned.</param>
    public async Task SettleAsync(SagaState called)
    {
        var returnedUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        while (!await TrySettleAsync(called, returnedUnixMs))
        {
            await Task.Delay(LookEvery, time, stopping);
        }
    }

    private async Task<bool> TrySettleAsync(SagaState called, long returnedUnixMs)
    {
        try
        {
            var found = await replica.ReadAsync(new SagaQuery(called.Id), Consistency.Linearizable, stopping);
            if (found.Result is not SagaQueryResult { Saga: var saga } || saga.StartedUnixMs != called.StartedUnixMs)
            {
                Warn(called, "its saga is deleted");
                return true;
            }

            var last = SagaRules.LastCompensation(saga, called.Step);
            if (last?.Outcome is "succeeded" or "undone")
            {
                // The compensation began after the line that ended the saga's way forward.
                var reversal = saga.History.First(entry => entry.Compensating || entry.Outcome is "failed" or "canceled");
                return reversal.AtUnixMs > returnedUnixMs + EarlierCalls.ClocksDifferByMs || await TryRepeatAsync(saga, called, last);
            }

            // An attempt in flight may have begun too early, unless the leader has waited for this node without a break.
            return !FlowRules.OpenSteps(saga).Any(open => open is { Compensating: true, Wait: SagaWait.None } && open.Step == called.Step)
                || (last is not null && last.Error.StartsWith(ActionStillRunningException.Waits, StringComparison.Ordinal)
                    && own.WasWatched(last.AtUnixMs, time.GetUtcNow().ToUnixTimeMilliseconds()));
        }
        catch (ReadUnavailableException)
        {
            return false; // This node is still cut off.
        }
    }

    private async Task<bool> TryRepeatAsync(SagaState saga, SagaState called, SagaHistoryEntry last)
    {
        var operation = SagaCommands.Overtaken(saga, last, $"the action was still running at {replica.Name}: the compensation runs again");
        var failure = (await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), operation), stopping)).Failure;
        if (failure is { Code: not (Failure.Types.Code.Conflict or Failure.Types.Code.Unavailable) })
        {
            Warn(called, $"recording that has failed ({failure.Code})");
        }

        return failure is null;
    }

    private void Warn(SagaState called, string problem) => warnings?.Show(
        $"action '{called.Steps[called.Step]}' of definition '{called.Definition}' may have ended after its compensation, and {problem}",
        WarnFor,
        $"; saga '{called.Id}'");
}
