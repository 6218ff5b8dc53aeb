using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Commits;

/// <summary>What a step does between two attempts at its commit. This is orchestrator code.</summary>
internal static class CommitPauses
{
    /// <summary>A hundred of them take about eight hours.</summary>
    public static Backoff Pauses { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));

    /// <summary>Whether a refusal ends when an operator has fixed its cause.</summary>
    public static bool NeedsTime(string code) => DecisionRules.IsOutage(code);

    /// <summary>Waits for the next attempt. After each hundredth, the step is parked until an operator retries or skips it.</summary>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="attempt">The number of the failed attempt, from 1.</param>
    /// <param name="cause">Why it has failed.</param>
    /// <param name="needsTime">Whether the cause takes time to end, unlike a lost race.</param>
    /// <returns>False if an operator has skipped the step.</returns>
    public static async Task<bool> WaitAsync(TaskOrchestrationContext context, int attempt, string cause, bool needsTime)
    {
        if (attempt % DecisionRules.MaxAttempts == 0)
        {
            return await OrchestratorState.AskToRetryAsync(context, $"its commit was refused {attempt} times: {cause}");
        }

        if (needsTime)
        {
            await context.CreateTimer(Pauses.After(attempt), CancellationToken.None);
        }

        return true;
    }
}
