using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>The SDK passes a trace on only from a span of its own. It has none if the trace is not sampled, or nothing listens.</summary>
internal static class StepTraces
{
    /// <summary>Puts the steps without a trace into the one that has started their instance.</summary>
    public static void AddTo(P.OrchestratorResponse response, RunningTurn turn)
    {
        if (turn.Start?.ParentTraceContext is not { TraceParent.Length: > 0 } trace)
        {
            return;
        }

        foreach (var action in response.Actions)
        {
            action.ScheduleTask?.ParentTraceContext ??= trace;
            action.CreateSubOrchestration?.ParentTraceContext ??= trace;
        }
    }
}
