using System.Runtime.CompilerServices;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>What the scopes of one run of an orchestrator share. It takes no action number, so it changes no replay.</summary>
internal sealed class OrchestratorState
{
    private const string CancelEvent = "actorcluster.cancel";

    private static readonly ConditionalWeakTable<TaskOrchestrationContext, OrchestratorState> All = [];

    private int _scopes;

    private OrchestratorState(TaskOrchestrationContext context) => Canceled = context.WaitForExternalEvent<object?>(CancelEvent);

    /// <summary>An event wakes only one of its waits, so all share this one.</summary>
    public Task Canceled { get; }

    public static OrchestratorState Of(TaskOrchestrationContext context) => All.GetValue(context, static key => new(key));

    /// <summary>Like the failure of an activity that the cancellation has interrupted.</summary>
    public static TaskFailedException CanceledException() =>
        new(CancelEvent, taskId: -1, new TaskFailureDetails("Canceled", "the workflow instance was canceled", null, null, null));

    public int NextScope() => ++_scopes;
}
