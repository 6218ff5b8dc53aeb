using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Live;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Transport;
using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Stands between the SDK's worker and the application's interceptors. The SDK tells a task nothing of its work item but the input. So
/// this class puts a ticket in the input's place: the item's completion token, by which our runner finds the <see cref="HeldItem"/>.
/// <code>
/// node → WorkerInterceptor → the application's → this class: ticket in → SDK → WorkflowRuns → code → StepContext: numbers in
/// node ← WorkerInterceptor: decisions ← the application's ← this class: numbers out; scopes, headers and traces in ← SDK
/// </code>
/// The application's interceptors see neither tickets nor numbers, and may copy or encode each message.
/// </summary>
/// <param name="work">The worker's items.</param>
/// <param name="headers">Null in a replay.</param>
/// <param name="log">Gets the exception of the application's callback for headers.</param>
internal sealed class TicketInterceptor(HeldWork work, EventHeaders? headers, FailureLog log) : Interceptor
{
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        if (request is P.StreamInstanceHistoryRequest fetch && work.Find(fetch.ExecutionId ?? "") is RunningTurn turn)
        {
            fetch.ExecutionId = turn.ExecutionId;
            var chunks = continuation(request, context);
            return ObservedStream<TResponse>.Around(chunks, chunk => Issue(turn, (chunk as P.HistoryChunk)!.Events));
        }

        return ObservedStream<TResponse>.Around(continuation(request, context), item => Issue(item as P.WorkItem));
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        return HeldWork.TokenOf(request) is { } token ? FrequentCalls.CallOf(RespondAsync()) : continuation(request, context);

        // A turn outlives its first response. The SDK sends a large one in chunks, and repeats or abandons it after a failed call.
        async Task<TResponse> RespondAsync()
        {
            var response = request as P.OrchestratorResponse;
            var isLast = true;
            try
            {
                if (response is not null && work.Find(token) is RunningTurn turn)
                {
                    if (turn.Live?.TryHold(token) == false)
                    {
                        return Activator.CreateInstance<TResponse>();
                    }

                    Amend(turn, response);
                }

#pragma warning disable CS0612 // The protocol has deprecated chunks.
                isLast = response is not { IsPartial: true };
#pragma warning restore CS0612
                using var call = continuation(request, context);
                return await call.ResponseAsync.ConfigureAwait(false);
            }
            catch (RpcException) when (response is not null)
            {
                isLast = false;
                throw;
            }
            finally
            {
                if (isLast)
                {
                    work.Remove(token);
                }
            }
        }
    }

    /// <summary>The event is copied, because it may be part of a kept or an exported history.</summary>
    private void Issue(RunningTurn turn, IList<P.HistoryEvent> events)
    {
        if (turn.Start is null && events.FirstOrDefault(each => each.ExecutionStarted is not null) is { } start)
        {
            turn.Start = start.ExecutionStarted;
            var withTicket = start.Clone();
            withTicket.ExecutionStarted.Input = turn.Token;
            events[events.IndexOf(start)] = withTicket;
        }
    }

    private void Issue(P.WorkItem? item)
    {
        switch (item)
        {
            case { ActivityRequest: { } request } when work.Hold(item) is RunningActivity attempt:
                attempt.Request = request;
                item.ActivityRequest = request.Clone();
                item.ActivityRequest.Input = attempt.Token;
                break;
            case { OrchestratorRequest: { RequiresHistoryStreaming: true } request }:
                request.ExecutionId = work.Hold(item).Token; // The SDK fetches the start, and that call has no other place for a ticket.
                break;
            case { OrchestratorRequest: { } request } when work.Hold(item) is RunningTurn turn:
                Issue(turn, request.PastEvents);
                Issue(turn, request.NewEvents);
                if (turn.Live is { } live)
                {
                    live.Decoded = request;
                    item.OrchestratorRequest = StandIn.RequestOf(turn, request);
                }

                break;
        }
    }

    /// <summary>
    /// Replays compare neither tags nor traces, so these may vary. The SDK passes a trace on only from a span of its own, and has none if
    /// the trace is not sampled or nothing listens.
    /// </summary>
    private void Amend(RunningTurn turn, P.OrchestratorResponse response)
    {
        if (turn.Live is { } live)
        {
            StandIn.Fill(response, live);
        }

        var cause = headers is { IsEmpty: false } ? HeaderTags.Read(turn.Start?.Tags) : null;
        var trace = turn.Start?.ParentTraceContext is { TraceParent.Length: > 0 } own ? own : null;
        foreach (var action in response.Actions)
        {
            turn.Steps.Bind(action);
            if (action.ScheduleTask is { } task)
            {
                var isCommit = task.Name.Split(':')[0] == WorkflowExtensions.CommitActivity;
                HeaderTags.Add(task.Tags, isCommit ? HeadersOfCommit(turn, cause) : cause);
                task.ParentTraceContext ??= trace;
            }
            else if (action.CreateSubOrchestration is { } child)
            {
                HeaderTags.Add(child.Tags, cause);
                child.ParentTraceContext ??= trace;
            }
        }
    }

    /// <summary>The SDK abandons the turn after an exception here, and its own message does not say why.</summary>
    private IEnumerable<KeyValuePair<string, string>>? HeadersOfCommit(RunningTurn turn, Dictionary<string, string>? cause)
    {
        try
        {
            return headers?.Collect(cause)?.All;
        }
        catch (Exception failure)
        {
            log.HeadersFailed(turn, failure);
            throw;
        }
    }
}
