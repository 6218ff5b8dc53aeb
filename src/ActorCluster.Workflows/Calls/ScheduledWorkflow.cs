using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>Names a schedule's workflow by its class, so that a wrong input does not compile.</summary>
public static class ScheduledWorkflow
{
    /// <summary>Names a workflow, as in <c>ScheduledWorkflow.Of&lt;Report&gt;().With(input)</c>.</summary>
    public static ITaskHandle<ScheduleTargetKind, TWorkflow> Of<TWorkflow>()
        where TWorkflow : ITaskOrchestrator => new TaskHandle<ScheduleTargetKind, TWorkflow>(ScheduleTargetKind.Workflow);

    /// <summary>The target that starts the workflow with this input.</summary>
    public static ScheduleTarget With<TInput, TOutput>(
        this ITaskHandle<ScheduleTargetKind, TaskOrchestrator<TInput, TOutput>> workflow, TInput input)
    {
        ArgumentNullException.ThrowIfNull(workflow);
        var target = ScheduleTarget.Workflow(workflow.Name.Name, input, workflow.Version);
        target.Declared = DeclaredValue.Of(input);
        return target;
    }
}
