using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The commits of workflows, which are a higher feature's.</summary>
internal interface IStepCommits
{
    /// <summary>Gives an <see cref="WorkflowNames.Commit"/> its commit, or the failure that the workflow will get.</summary>
    /// <param name="action">The scheduled activity.</param>
    /// <param name="wire">The same, as the worker has sent it.</param>
    /// <param name="call">The worker's call, whose permissions count.</param>
    ValueTask<WorkflowEvent> PrepareAsync(WorkflowEvent action, P.ScheduleTaskAction wire, UnaryCall call);
}
