using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Runs one orchestrator's updates of a stream in their order. Together they would decide on one version, and all but one would lose. This
/// is orchestrator code.
/// </summary>
internal sealed class StreamSteps
{
    private static readonly ConditionalWeakTable<TaskOrchestrationContext, StreamSteps> ByContext = [];

    private readonly Dictionary<(string Topic, string Key), Task> _latest = [];

    public static StreamSteps Of(TaskOrchestrationContext context) => ByContext.GetOrCreateValue(context);

    public Task<TResult> RunInOrderAsync<TResult>(string topic, string key, Func<Task<TResult>> step)
    {
        var running = _latest.GetValueOrDefault((topic, key)) is { IsCompleted: false } previous ? RunAfterAsync(previous, step) : step();
        _latest[(topic, key)] = running;
        return running;
    }

    /// <summary>Runs the attempts after lost races one at a time. Cleanup has its own order, which no cancel ends.</summary>
    public Task<TResult> RetryInOrderAsync<TResult>(Func<Task<TResult>> attempt) =>
        RunInOrderAsync(topic: "", key: ScopePart.Current is { IsUndoing: true } ? "cleanup" : "steps", attempt);

    private static async Task<TResult> RunAfterAsync<TResult>(Task previous, Func<Task<TResult>> step)
    {
        // A refusal is for that step's caller. Any other end, such as a cancellation, ends this step too.
        await Task.WhenAny(previous);
        if (previous.Exception?.InnerException is not (DecisionRefusedException or ActorClusterException))
        {
            await previous;
        }

        return await step();
    }
}
