using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>Creates the classes of rules that the replay of an old log replaces with subclasses.</summary>
internal class WorkflowRuleFactory
{
    public virtual InstanceTable InstanceTable(RuleContext context, Totals totals) => new(context, totals);

    public virtual Dispatcher Dispatcher(RuleContext context, Totals totals, IWorkOwners owners) =>
        new(context, totals, new LateAttempts(context), owners);

    public virtual Redelivery Redelivery(RuleContext context, Dispatcher work) => new(context, work);

    public virtual Lifecycle Lifecycle(WorkflowStore workflows) => new(workflows);

    public virtual EntityMail EntityMail(WorkflowStore workflows) => new(workflows);

    public virtual Activities Activities(WorkflowStore workflows) => new(workflows);

    public virtual Outages Outages(WorkflowStore workflows) => new(workflows);

    public virtual Descendants Descendants(WorkflowStore workflows) => new(workflows);

    public virtual CanceledAttempts CanceledAttempts(WorkflowStore workflows) => new(workflows);

    public virtual CancelOutcome CancelOutcome(WorkflowStore workflows) => new(workflows);

    public virtual Turn Turn(WorkflowStore workflows, Instance instance) => new(workflows, instance);

    public virtual EntityTurn EntityTurn(WorkflowStore workflows, WorkItem turn) => new(workflows, turn);

    public virtual Rewind Rewind(WorkflowStore workflows, string? reason) => new(workflows, reason);
}
