using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>The workflow rules of release 0.6.0. Each subclass overrides the steps in which they differ from 0.7.0's.</summary>
internal sealed class Format6Workflows : Format7Workflows
{
    public override InstanceTable InstanceTable(RuleContext context, Totals totals) => new Format6InstanceTable(context, totals);

    public override Dispatcher Dispatcher(RuleContext context, Totals totals, IWorkOwners owners) =>
        new Format6Dispatcher(context, totals, owners);

    public override Redelivery Redelivery(RuleContext context, Dispatcher work) => new Format6Redelivery(context, work);

    public override Lifecycle Lifecycle(WorkflowStore workflows) => new Format6Lifecycle(workflows);

    public override EntityMail EntityMail(WorkflowStore workflows) => new Format6EntityMail(workflows);

    public override Activities Activities(WorkflowStore workflows) => new Format6Activities(workflows);

    public override Descendants Descendants(WorkflowStore workflows) => new Format6Descendants(workflows);

    public override Turn Turn(WorkflowStore workflows, Instance instance) => new Format6Turn(workflows, instance);

    public override EntityTurn EntityTurn(WorkflowStore workflows, WorkItem turn) => new Format6EntityTurn(workflows, turn);

    public override Rewind Rewind(WorkflowStore workflows, string? reason) => new Format6Rewind(workflows, reason);
}
