using System.Diagnostics;
using ActorCluster.Workflows.Values;
using ActorCluster.Workflows.Worker;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Runs one attempt of the application's activity in its caller's trace, and keeps its exception for the log. The SDK tells a factory no
/// version, so the activity and its input are made only when the attempt runs.
/// </summary>
/// <param name="versions">The activity's factories. One that has no version, and no others beside it, serves every version.</param>
/// <param name="scope">The attempt's services.</param>
/// <param name="values">The worker's converter.</param>
internal sealed class ActivityRunner(
    Dictionary<string, Func<IServiceProvider, ITaskActivity>> versions, IServiceProvider scope, Func<DataConverter> values) : ITaskActivity
{
    public Type InputType => typeof(RawValue);

    public Type OutputType => typeof(object);

    public async Task<object?> RunAsync(TaskActivityContext context, object? input)
    {
        var running = RunningActivity.Find(context);
        using var trace = ContinueTrace(running?.Trace ?? default, context.Name);
        try
        {
            var create = versions.GetValueOrDefault(versions.Count == 1 && versions.ContainsKey("") ? "" : context.Version)
                ?? throw new InvalidOperationException($"this worker lacks version '{context.Version}' of activity '{context.Name}'");
            var activity = create(scope);
            var value = values().Deserialize(((RawValue?)input)?.Text, activity.InputType);
            return await activity.RunAsync(context, value).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            running?.Thrown = failure;
            throw;
        }
    }

    /// <summary>
    /// The SDK makes no span if the trace is not sampled, or if nothing listens to the SDK. Each call of the activity would then begin a
    /// trace of its own, with a new decision.
    /// </summary>
    private static Activity? ContinueTrace(ActivityContext parent, string name)
    {
        if (parent == default || Activity.Current?.TraceId == parent.TraceId)
        {
            return null;
        }

        var activity = new Activity(name) { TraceStateString = parent.TraceState };
        return activity.SetParentId(parent.TraceId, parent.SpanId, parent.TraceFlags).Start();
    }
}
