using System.Diagnostics;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Live;

/// <summary>
/// The turn that the SDK's worker gets in place of a <see cref="LiveExecution"/>'s. It is suspended right after its start, so the worker
/// applies its filters, picks the version, writes the spans of the steps that have ended, and calls our runner, but replays nothing.
/// </summary>
internal static class StandIn
{
    public static P.OrchestratorRequest RequestOf(RunningTurn turn, P.OrchestratorRequest decoded)
    {
        var time = decoded.NewEvents[0].Timestamp;
        var start = turn.Start!.Clone();
        start.Input = turn.Token;
        return new()
        {
            InstanceId = decoded.InstanceId,
            ExecutionId = decoded.ExecutionId,
            EntityParameters = decoded.EntityParameters,
            OrchestrationTraceContext = decoded.OrchestrationTraceContext,
            PastEvents =
            {
                new P.HistoryEvent { EventId = -1, Timestamp = time, ExecutionStarted = start },
                new P.HistoryEvent { EventId = -1, Timestamp = time, ExecutionSuspended = new() },
                decoded.NewEvents.Select(turn.CallOf).OfType<P.HistoryEvent>(),
            },
            NewEvents = { decoded.NewEvents.Where(each => each.ExecutionStarted is null) },
        };
    }

    /// <summary>The stand-in's code. It ends as the instance does, so that the SDK ends its span and describes its failure.</summary>
    public static Task<object?> EndLike(RunningTurn turn, TaskOrchestrationContext sdk)
    {
        switch (EndIn(turn.Live!.Response))
        {
            case null:
                return new TaskCompletionSource<object?>().Task;
            case { FailureDetails: { } failure }:
                return Task.FromException<object?>(turn.Thrown?.Exception ?? new InvalidOperationException(failure.ErrorMessage));
            case { OrchestrationStatus: P.OrchestrationStatus.ContinuedAsNew }:
                sdk.ContinueAsNew();
                break;
        }

        return Task.FromResult<object?>(null);
    }

    /// <summary>Puts the execution's actions into the stand-in's response.</summary>
    public static void Fill(P.OrchestratorResponse response, LiveExecution live)
    {
        if (live.TakeResponse() is not { } own)
        {
            return;
        }

        // Only the worker asks the application for an exception's properties.
        if (EndIn(own) is { FailureDetails: { } failure } end && EndIn(response)?.FailureDetails is { } described
            && described.ErrorType == failure.ErrorType)
        {
            end.FailureDetails = described;
        }

        response.CustomStatus = own.CustomStatus;
        response.Actions.Clear();
        response.Actions.AddRange(own.Actions);
        if (live.Span is { } span && span.SpanId.ToHexString() == response.OrchestrationTraceContext?.SpanID)
        {
            foreach (var action in response.Actions)
            {
                action.ScheduleTask?.ParentTraceContext = NewSpanIn(span);
                action.CreateSubOrchestration?.ParentTraceContext = NewSpanIn(span);
            }
        }
    }

    private static P.CompleteOrchestrationAction? EndIn(P.OrchestratorResponse? response) =>
        response?.Actions.Select(action => action.CompleteOrchestration).LastOrDefault(end => end is not null);

    /// <summary>The worker writes a step's span under this ID when the step has ended.</summary>
    private static P.TraceContext NewSpanIn(Activity instance) => new()
    {
        TraceParent = $"00-{instance.TraceId}-{ActivitySpanId.CreateRandom()}-{(int)instance.ActivityTraceFlags:x2}",
        TraceState = instance.TraceStateString,
    };
}
