using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Transport;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Passes an instance's headers on to its activities, children and commits, as <see cref="HeaderTags"/>. A commit gets those of the
/// application's callback too. That happens outside the orchestrator's code, and replays compare no tags, so the values may vary.
/// </summary>
internal sealed class HeaderInterceptor(EventHeaders headers, ILogger log) : Interceptor
{
    /// <summary>Compares keys by reference: the SDK puts a turn's own string into its request for the history, and its response.</summary>
    private static readonly ConditionalWeakTable<string, Dictionary<string, string>?> ByInstanceId = [];

    /// <summary>It must follow the <see cref="ActionInterceptor"/>, which makes a last commit, and precede the application's own.</summary>
    public static void PutSecond(IList<Interceptor> interceptors, ClusterChannel channel, ILoggerFactory logs)
    {
        var headers = channel.Calls is { } calls ? EventHeaders.Of(calls) : null;
        if (headers is { IsEmpty: false } && !interceptors.OfType<HeaderInterceptor>().Any())
        {
            interceptors.Insert(1, new HeaderInterceptor(headers, logs.CreateLogger<HeaderInterceptor>()));
        }
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation) =>
        ObservedStream<TResponse>.Around(continuation(request, context), received => Note(request, received));

    /// <exception cref="NotSupportedException">The SDK has copied the turn's string.</exception>
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (request is P.OrchestratorResponse response)
        {
            var cause = CauseOf(response.InstanceId);
            foreach (var action in response.Actions)
            {
                AddTo(action, response.InstanceId, cause);
            }
        }

        return continuation(request, context);
    }

    private static Dictionary<string, string>? CauseOf(string instanceId) =>
        ByInstanceId.TryGetValue(instanceId, out var cause) ? cause : throw UnsupportedSdk.Copied($"the ID of instance '{instanceId}'");

    private static P.ExecutionStartedEvent? StartIn(IEnumerable<P.HistoryEvent> history) =>
        history.FirstOrDefault(each => each.ExecutionStarted is not null)?.ExecutionStarted;

    private static void Note(object request, object? received)
    {
        switch (received)
        {
            case P.WorkItem { ActivityRequest: { } activity }:
                ActivityCause.PutIntoInput(activity);
                break;
            case P.WorkItem { OrchestratorRequest: { } turn }:
                ByInstanceId.AddOrUpdate(turn.InstanceId, HeaderTags.Read(StartIn(turn.PastEvents.Concat(turn.NewEvents))?.Tags));
                break;
            case P.HistoryChunk chunk when request is P.StreamInstanceHistoryRequest history && StartIn(chunk.Events) is { } start:
                _ = CauseOf(history.InstanceId);
                ByInstanceId.AddOrUpdate(history.InstanceId, HeaderTags.Read(start.Tags));
                break;
        }
    }

    private void AddTo(P.OrchestratorAction action, string instanceId, Dictionary<string, string>? cause)
    {
        if (action.ScheduleTask is { } task)
        {
            var isCommit = task.Name.Split(':')[0] == WorkflowExtensions.CommitActivity;
            HeaderTags.Add(task.Tags, isCommit ? Collect(instanceId, cause)?.All : cause);
        }
        else if (action.CreateSubOrchestration is { } child)
        {
            HeaderTags.Add(child.Tags, cause);
        }
    }

    /// <summary>The SDK abandons the turn after an exception here, and its own message does not say why.</summary>
    private AddedHeaders? Collect(string instanceId, Dictionary<string, string>? cause)
    {
        try
        {
            return headers.Collect(cause);
        }
        catch (Exception failure)
        {
            log.LogError(
                failure,
                "Workflow instance '{InstanceId}' cannot commit and will retry, because the callback of AddEventHeaders threw: {Cause} "
                + "The callback also runs in workers, where there is no HttpContext.",
                instanceId,
                failure.Message);
            throw;
        }
    }
}
