using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Records the response of changed code too, and delivers every sent event.</summary>
internal sealed class Format6Turn(WorkflowStore workflows, Instance instance) : Format8Turn(workflows, instance)
{
    protected override bool FitsHistory(WorkItem lease, IReadOnlyList<WorkflowEvent> response) => true;

    protected override void RaiseNextTask(List<WorkflowEvent> actions)
    {
    }

    protected override bool IsCompensationMark(WorkflowEvent sent) => false;
}
