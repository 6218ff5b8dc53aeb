using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Legacy.Commits;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>What an orchestrator can do only on ActorCluster: compensate, commit, and call through a circuit breaker.</summary>
/// <remarks>This is orchestrator code, which must stay in the SDK's synchronization context.</remarks>
public static class WorkflowExtensions
{
    internal const string CommitActivity = "actorcluster.commit";

    private const string BreakerTag = "actorcluster.breaker";

    /// <summary>Marked cleanup counts as a compensation of this scope, which has no steps. It takes no other scope's number.</summary>
    private const string CleanupScope = "actorcluster.cleanup";

    /// <summary>
    /// Applies a commit in the log entry that records the workflow's progress. It can also start, signal and cancel workflows. It happens
    /// exactly once, and needs no message IDs. To change an aggregate, use <see cref="DecisionExtensions.UpdateAsync{T}"/>.
    /// </summary>
    /// <remarks>
    /// On a worker of <c>AddWorkflows</c>, it outlasts a missing permission and a full disk or quota: it commits again after pauses that
    /// double from a second to five minutes. After 100 attempts it is parked until an operator retries it, or skips it and so makes it
    /// throw.
    /// </remarks>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="commit">The changes, which need the permissions of the worker's user. They may neither start sagas nor forget.</param>
    /// <exception cref="ActorClusterException">
    /// Nothing was changed. The code is <see cref="ErrorCodes.Conflict"/> if a condition failed, and <see cref="ErrorCodes.Invalid"/> if it
    /// publishes to an aggregate's topic.
    /// </exception>
    public static Task<CommitResult> CommitAsync(this TaskOrchestrationContext context, AtomicCommit commit) =>
        CommitUntilAcceptedAsync(context, CommitActivity, commit);

    /// <summary>
    /// As <see cref="CommitAsync(TaskOrchestrationContext, AtomicCommit)"/>, with a name that each replay compares. An instance then waits
    /// for matching code if a deployment inserts, removes or swaps commits.
    /// </summary>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="name">Tells the workflow's commits apart, such as "deposit". Adding or changing it needs a new version.</param>
    /// <param name="commit">The changes.</param>
    /// <exception cref="ActorClusterException">Nothing was changed.</exception>
    public static Task<CommitResult> CommitAsync(this TaskOrchestrationContext context, string name, AtomicCommit commit)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return CommitUntilAcceptedAsync(context, $"{CommitActivity}:{name}", commit);
    }

    private static async Task<CommitResult> CommitUntilAcceptedAsync(TaskOrchestrationContext context, string activity, AtomicCommit commit)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(commit);

        // The input keeps its first message, so a retry sends nothing that the code has added to the commit since the call.
        var input = new CommitInput(commit);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await CallCommitAsync(context, activity, input);
            }
            catch (ActorClusterException refusal) when (IsRetried(context, refusal.Code, attempt))
            {
                if (!await CommitPauses.WaitAsync(context, attempt, refusal.Message, needsTime: true))
                {
                    throw;
                }
            }
        }
    }

    private static bool IsRetried(TaskOrchestrationContext context, string code, int attempt) => RunningTurn.Current switch
    {
        null => false,
        { Earlier.FailsCommitsInOutages: true } turn => EarlierCommits.IsRetried(turn.Request, context, code, attempt),
        _ => CommitPauses.NeedsTime(code),
    };

    private static async Task<CommitResult> CallCommitAsync(TaskOrchestrationContext context, string activity, CommitInput input)
    {
        try
        {
            var result = await context.CallActivityAsync<JsonElement>(activity, input);
            return result.Read<CommitResult>() with { SagaIds = [] };
        }
        catch (TaskFailedException failure)
        {
            throw new ActorClusterException(failure.FailureDetails.ErrorType, failure.FailureDetails.ErrorMessage);
        }
    }

    /// <summary>
    /// Runs steps. If they throw, runs their compensations in reverse order and then rethrows the exception. If the instance is canceled,
    /// that exception is a <see cref="WorkflowCanceledException"/>, and no further step runs, not even in a <c>catch</c> or <c>finally</c>.
    /// </summary>
    /// <remarks>
    /// On a worker of <see cref="WorkflowServices.AddWorkflows"/>, a compensation's activities wait up to 10 s for activities of the steps
    /// that still run, and run again if one of those ends later.
    /// </remarks>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="steps">The steps, each of which adds its compensation to the scope.</param>
    /// <param name="maxAttempts">
    /// How often a compensation may fail before the workflow is stuck, and waits for an operator to retry or skip it. The pauses between
    /// attempts double from a second to an hour.
    /// </param>
    public static async Task<T> WithCompensationAsync<T>(
        this TaskOrchestrationContext context, Func<CompensationScope, Task<T>> steps, int maxAttempts = 10)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(steps);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        return await new CompensationScope(context, maxAttempts).RunAsync(steps);
    }

    /// <inheritdoc cref="WithCompensationAsync{T}"/>
    public static Task WithCompensationAsync(
        this TaskOrchestrationContext context, Func<CompensationScope, Task> steps, int maxAttempts = 10)
    {
        ArgumentNullException.ThrowIfNull(steps);
        return context.WithCompensationAsync(RunAsync, maxAttempts);

        async Task<bool> RunAsync(CompensationScope scope)
        {
            await steps(scope);
            return true;
        }
    }

    /// <summary>
    /// Completes when an operator has canceled the instance. Code outside <see cref="WithCompensationAsync{T}"/> can await this beside a
    /// timer or an event, and then clean up with <see cref="CleanUpAsync"/>. It completes before the open waits fail.
    /// </summary>
    /// <param name="context">The orchestrator's context.</param>
    public static Task WaitForCancelAsync(this TaskOrchestrationContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        CanceledRun.Current?.IsHandledByCode = true;
        var canceled = OrchestratorState.Of(context).Canceled;
        return (context as WatchedContext)?.Watch.Begin(() => canceled) ?? canceled;
    }

    /// <summary>
    /// Marks steps as cleanup, such as those of a <c>catch</c> or <c>finally</c>. They run after a cancel, and no cancel interrupts them. A
    /// canceled instance takes no other steps but compensations.
    /// </summary>
    /// <remarks>The mark adds no step to a history, so you can add it while instances run. A step that fails is not repeated.</remarks>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="steps">Orchestrator code.</param>
    public static async Task CleanUpAsync(this TaskOrchestrationContext context, Func<Task> steps)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(steps);
        if (ScopePart.Current is not { IsCompensation: true })
        {
            ScopePart.Current = new(new(context, maxAttempts: 1, CleanupScope), IsCompensation: true);
        }

        await steps();
    }

    /// <summary>
    /// Options that run an activity through one of the cluster's circuit breakers. A failed attempt counts against the breaker. While the
    /// breaker is open, the activity waits in the cluster without using an attempt.
    /// </summary>
    /// <param name="options">The activity's other options, such as its retry policy.</param>
    /// <param name="breaker">The breaker's name, as in <c>actorcluster.breakers.NAME</c>.</param>
    public static TaskOptions WithBreaker(this TaskOptions options, string breaker)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrEmpty(breaker);
        return options.WithTag(BreakerTag, breaker);
    }
}
