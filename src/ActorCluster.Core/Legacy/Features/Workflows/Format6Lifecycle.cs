using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>A new execution gets the events in the order in which the worker has handed them back.</summary>
internal sealed class Format6Lifecycle(WorkflowStore workflows) : Lifecycle(workflows)
{
    protected override List<WorkflowEvent> InOrderOfArrival(
        Instance instance, List<WorkflowEvent> handedBack, List<WorkflowEvent> unread) => [.. handedBack, .. unread];
}

/// <summary>Keeps no list, so a termination reaches only the children that are still awaited.</summary>
internal sealed class Format6Descendants(WorkflowStore workflows) : Descendants(workflows)
{
    public override void Add(Instance ancestor, Instance descendant)
    {
    }

    public override IEnumerable<string> Below(Instance instance) => [];
}
