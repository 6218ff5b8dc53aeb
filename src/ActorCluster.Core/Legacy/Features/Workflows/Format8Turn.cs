using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Gives no meaning to the events and tags that later workers send.</summary>
internal class Format8Turn(WorkflowStore workflows, Instance instance) : Turn(workflows, instance)
{
    protected override bool IsCompensationMark(WorkflowEvent sent) => sent.Name is WorkflowNames.Compensating or WorkflowNames.Compensated;

    protected override string? OutputAfterCommit(TurnResponse response) => null;

    protected override string ScopeUndoneBy(WorkflowEvent child) => "";
}
