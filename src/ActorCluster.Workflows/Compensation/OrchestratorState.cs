using System.Runtime.CompilerServices;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Compensation;

/// <summary>What the scopes of one run of an orchestrator share. It takes no action number, so it changes no replay.</summary>
internal sealed class OrchestratorState
{
    public const string CancelEvent = "actorcluster.cancel";

    private const string StuckActivity = "actorcluster.stuck";
    private const string CompensatingEvent = "actorcluster.compensating";
    private const string CompensatedEvent = "actorcluster.compensated";

    private static readonly ConditionalWeakTable<TaskOrchestrationContext, OrchestratorState> All = [];

    private int _scopes;

    /// <summary>Each scope waits for the cancel. That must not hide code that waits for nothing else.</summary>
    private OrchestratorState(TaskOrchestrationContext context)
    {
        var unwatched = (context as WatchedContext)?.Inner ?? context;
        Canceled = CanceledRun.Current?.Canceled ?? unwatched.WaitForExternalEvent<object?>(CancelEvent);
    }

    /// <summary>An event wakes only one of its waits, so all share this one.</summary>
    public Task Canceled { get; }

    public static OrchestratorState Of(TaskOrchestrationContext context) => All.GetValue(context, static key => new(key));

    /// <summary>Like the failure of an activity that the cancellation has interrupted.</summary>
    public static Exception CanceledException() =>
        CanceledRun.Current is null ? CancelExceptions.FailedTask(CancelEvent) : new WorkflowCanceledException();

    /// <summary>Sends two events around a task. The cluster does not end a canceled instance between them.</summary>
    public static async Task KeepRunningAsync(TaskOrchestrationContext context, Task task, string label)
    {
        context.SendEvent(context.InstanceId, CompensatingEvent, label);
        await task;
        context.SendEvent(context.InstanceId, CompensatedEvent, label);
    }

    /// <summary>Calls an activity that the cluster parks. Returns true if an operator retries it, and false for a skip.</summary>
    public static async Task<bool> AskToRetryAsync(TaskOrchestrationContext context, string reason, TaskOptions? options = null)
    {
        context.CreateReplaySafeLogger(FailureLog.Category)
            .LogError("Workflow instance {InstanceId} waits for an operator, because {Reason}", context.InstanceId, reason);

        // A dictionary's keys are not renamed by the application's naming policy.
        var input = new Dictionary<string, string> { ["reason"] = reason };
        return await context.CallActivityAsync<string>(StuckActivity, input, options) != "skip";
    }

    public int NextScope() => ++_scopes;
}
