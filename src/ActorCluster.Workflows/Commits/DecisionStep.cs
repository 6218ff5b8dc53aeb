using ActorCluster.Client;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Commits;

/// <summary>A step that decides. Each attempt is a call of the commit's activity. This is orchestrator code.</summary>
internal sealed class DecisionStep<TResult>(TaskOrchestrationContext context, string activity, Func<AtomicCommit, Task<TResult>> decide)
    : DecisionRunner
{
    private readonly RunningTurn? _turn = RunningTurn.Current;
    private (int Count, FailedCondition? Condition) _losses;

    public TResult Result { get; private set; } = default!;

    protected override bool KeepsContext => true;

    /// <summary>Losers that retried together would lose together again. Histories without named conditions replay that.</summary>
    protected override Task<DecisionAttempt> AttemptAsync() =>
        _losses.Condition is { Kind: not "" } ? StreamSteps.Of(context).RetryInOrderAsync(CallAsync) : CallAsync();

    protected override Task<bool> WaitAfterLossAsync(DecisionAttempt lost)
    {
        _losses = (_losses.Count + 1, lost.Condition);
        return Task.FromResult(true);
    }

    protected override async Task<bool> OutlastAsync(Verdict verdict, DecisionAttempt attempt)
    {
        _losses = verdict == Verdict.LostRace ? (1, attempt.Condition) : default;
        var goesOn = await CommitPauses.WaitAsync(context, Number, attempt.Cause!.Message, needsTime: verdict == Verdict.Outage);
        return goesOn ? true : throw attempt.Cause;
    }

    private async Task<DecisionAttempt> CallAsync()
    {
        try
        {
            Result = await context.CallActivityAsync<TResult>(activity, new DecisionInput(DecideAsync, _losses));
            Result = typeof(TResult) == typeof(AtomicCommit) ? (TResult)(object)AtomicCommit.None : Result;
            return DecisionAttempt.Done;
        }
        catch (TaskFailedException failed) when (failed.FailureDetails.ErrorType == ErrorCodes.Refused)
        {
            return DecisionAttempt.Thrown(DecisionRefusedException.Of(failed.FailureDetails));
        }
        catch (TaskFailedException failed)
        {
            var failure = failed.FailureDetails;
            var named = failure.Properties?.TryGetValue(FailedCondition.Header, out var text) == true ? text as string : null;
            var condition = FailedCondition.Parse(named) ?? FailedCondition.Unnamed(failure.ErrorMessage);
            return DecisionAttempt.Of(new(failure.ErrorType, failure.ErrorMessage) { Condition = condition });
        }
    }

    private async Task<object?> DecideAsync(AtomicCommit commit)
    {
        var result = await decide(commit).ConfigureAwait(false);

        // Each method of a commit returns the commit, so a function of one expression does too. That is no result to record.
        if (result is AtomicCommit)
        {
            return null;
        }

        _turn?.Values?.Check(_turn, DeclaredValue.Of(result));
        _turn?.Values?.CheckState(_turn, result);
        return result;
    }
}
