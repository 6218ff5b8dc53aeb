using System.Diagnostics;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Runs one attempt of the application's activity with its caller's trace, headers and defaults, and keeps its exception for the
/// log. The SDK tells a factory no version, so the activity and its input are made only when the attempt runs.
/// </summary>
/// <param name="versions">The activity's factories. One that has no version, and no others beside it, serves every version.</param>
/// <param name="scope">The attempt's services.</param>
/// <param name="values">Converts the input, and checks the result.</param>
/// <param name="work">The worker's items.</param>
internal sealed class ActivityRunner(
    Dictionary<string, Func<IServiceProvider, ITaskActivity>> versions, IServiceProvider scope, WorkerValues values, HeldWork work)
    : ITaskActivity
{
    public Type InputType => typeof(RawValue);

    public Type OutputType => typeof(object);

    public async Task<object?> RunAsync(TaskActivityContext context, object? input)
    {
        var attempt = work.Redeem<RunningActivity>(input);
        var request = attempt.Request;
        HeldItem.Current = attempt;
        EventHeaders.Cause = HeaderTags.Read(request.Tags);
        EarlierDefaults.OfFlow = attempt.Earlier;
        using var trace = ContinueTrace(request.ParentTraceContext, context.Name);
        try
        {
            var create = versions.GetValueOrDefault(versions.Count == 1 && versions.ContainsKey("") ? "" : context.Version)
                ?? throw new InvalidOperationException($"this worker lacks version '{context.Version}' of activity '{context.Name}'");
            var activity = create(scope);

            // The SDKs wrap an activity's input in an array.
            var text = request.Input is ['[', .. var inner, ']'] ? inner : request.Input;
            var value = values.Converter.Deserialize(text, activity.InputType);
            var result = await activity.RunAsync(attempt.ContextAround(context), value).ConfigureAwait(false);
            IUnsavedWork.RequireNone(scope, "activity");
            values.Check(attempt, new(result, activity.OutputType));
            return result;
        }
        catch (Exception failure)
        {
            attempt.Thrown = failure;
            throw;
        }
    }

    /// <summary>
    /// The SDK makes no span if the trace is not sampled, or if nothing listens to the SDK. Each call of the activity would then begin a
    /// trace of its own, with a new decision.
    /// </summary>
    private static Activity? ContinueTrace(P.TraceContext? caller, string name)
    {
        if (!ActivityContext.TryParse(caller?.TraceParent, caller?.TraceState, isRemote: true, out var parent)
            || Activity.Current?.TraceId == parent.TraceId)
        {
            return null;
        }

        var activity = new Activity(name) { TraceStateString = parent.TraceState };
        return activity.SetParentId(parent.TraceId, parent.SpanId, parent.TraceFlags).Start();
    }
}
