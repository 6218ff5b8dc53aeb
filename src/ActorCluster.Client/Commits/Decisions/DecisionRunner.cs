using ActorCluster.Client.Values;

namespace ActorCluster.Client.Commits.Decisions;

/// <summary>
/// The only loop that runs a decision again. <see cref="DecisionRules"/> judges each attempt; a subclass says how it sends and waits.
/// <code>
///                  an attempt                     after a lost race           in an outage, and after 100 attempts
/// RequestRunner    fills and sends a commit       joins a batch, or holds     throws
/// HandlerRunner    also acknowledges the event    holds its streams           gives the event back
/// DecisionStep     calls the commit's activity    its worker holds them       pauses on a timer, or parks
/// </code>
/// </summary>
internal abstract class DecisionRunner
{
    /// <summary>Orchestrator code must stay in its synchronization context.</summary>
    protected virtual bool KeepsContext => false;

    /// <summary>The number of the current attempt, from 1.</summary>
    protected int Number { get; private set; }

    /// <summary>Returns when the outcome holds, or <see cref="OutlastAsync"/> has left the decision for later.</summary>
    public async Task RunAsync()
    {
        FailedCondition? lostBefore = null;
        for (Number = 1; ; Number++)
        {
            var attempt = await AttemptAsync().ConfigureAwait(KeepsContext);
            var verdict = DecisionRules.Judge(attempt, lostBefore);
            var following = verdict switch
            {
                Verdict.Done => Task.FromResult(false),
                Verdict.LostRace when Number % DecisionRules.MaxAttempts != 0 => WaitAfterLossAsync(attempt),
                Verdict.LostRace or Verdict.Outage => OutlastAsync(verdict, attempt),
                Verdict.Unknown when attempt.Cause is not OutcomeUnknownException =>
                    throw new OutcomeUnknownException($"a response was lost, and then {attempt.Cause!.Message}"),
                _ => Task.FromException<bool>(attempt.Cause!),
            };
            if (!await following.ConfigureAwait(KeepsContext))
            {
                return;
            }

            lostBefore = verdict == Verdict.LostRace ? attempt.Condition : null;
        }
    }

    protected abstract Task<DecisionAttempt> AttemptAsync();

    /// <returns>Whether the next attempt follows.</returns>
    protected virtual Task<bool> WaitAfterLossAsync(DecisionAttempt lost) => Task.FromResult(true);

    /// <summary>Meets an outage, or a lost race at each hundredth attempt. A caller that cannot wait gets an exception.</summary>
    /// <returns>Whether the next attempt follows.</returns>
    protected virtual Task<bool> OutlastAsync(Verdict verdict, DecisionAttempt attempt) => Task.FromException<bool>(
        verdict == Verdict.Outage
            ? attempt.Cause!
            : new ActorClusterException(ErrorCodes.Conflict, $"other writers came first {Number} times: {attempt.Cause!.Message}"));
}
