using ActorCluster.Workflows.Calls;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Steps;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>Calls an activity, or does something else while its circuit breaker is open.</summary>
/// <remarks>This is orchestrator code, which must stay in the SDK's synchronization context.</remarks>
public static class FallbackCalls
{
    private const string FallbackTag = "actorcluster.fallback";
    private const string RefusalType = "actorcluster.breaker-open";

    /// <summary>
    /// Runs the activity. If its circuit is open on every instance before the first attempt is handed out, runs the fallback instead.
    /// An attempt may have had its effect, so after the first one the call waits for the breaker, and never falls back.
    /// </summary>
    /// <remarks>
    /// It needs a breaker from <see cref="ActivityGuards"/>. An instance that is rewound, or runs again under its ID, takes no
    /// fallback. A restore forgets attempts, so the fallback can then follow a call that had its effect.
    /// </remarks>
    /// <param name="activity">The activity.</param>
    /// <param name="input">Its input.</param>
    /// <param name="fallback">Orchestrator code that gives the result in the activity's place.</param>
    /// <param name="options">The options of each attempt, and the retry policy or handler.</param>
    /// <exception cref="TaskFailedException">The last attempt has failed.</exception>
    /// <exception cref="ArgumentException">The retry policy has a <c>HandleFailure</c>. Use a retry handler instead.</exception>
    public static async Task<TOutput> CallOrFallBackAsync<TInput, TOutput>(
        this ITaskHandle<TaskOrchestrationContext, TaskActivity<TInput, TOutput>> activity, TInput input, Func<Task<TOutput>> fallback,
        TaskOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(activity);
        ArgumentNullException.ThrowIfNull(fallback);

        // The SDK would give each of its own retries the first attempt's tags.
        var retries = new OwnRetries(activity.Caller, options?.Retry);
        var once = TypedCalls.WithVersion(options ?? new(), activity.Version)! with { Retry = null };

        // Only our worker can keep an input's text for the later attempts.
        object? sent = RunningTurn.Current is null ? input : new StepInput(TypedValues.InTurn(input));
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var tagged = attempt == 1 ? once.WithTag(FallbackTag, "true") : once;
                return await activity.Caller.CallActivityAsync<TOutput>(activity.Name, sent, tagged);
            }
            catch (TaskFailedException refusal) when (attempt == 1 && refusal.FailureDetails.ErrorType == RefusalType)
            {
                return await fallback();
            }
            catch (TaskFailedException failure)
            {
                if (!await retries.WaitAsync(attempt, failure.FailureDetails))
                {
                    throw;
                }
            }
        }
    }
}
