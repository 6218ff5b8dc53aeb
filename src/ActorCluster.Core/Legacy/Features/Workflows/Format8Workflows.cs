using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>The workflow rules of release 0.8.0.</summary>
internal class Format8Workflows : WorkflowRuleFactory
{
    public override Dispatcher Dispatcher(RuleContext context, Totals totals, IWorkOwners owners) =>
        new Format8Dispatcher(context, totals, new LateAttempts(context), owners);

    public override CanceledAttempts CanceledAttempts(WorkflowStore workflows) => new Format8CanceledAttempts(workflows);

    public override CancelOutcome CancelOutcome(WorkflowStore workflows) => new Format8CancelOutcome(workflows);

    public override Turn Turn(WorkflowStore workflows, Instance instance) => new Format8Turn(workflows, instance);
}

/// <summary>An attempt frees its slot with its lease.</summary>
internal sealed class Format8Dispatcher(RuleContext context, Totals totals, LateAttempts late, IWorkOwners owners)
    : Dispatcher(context, totals, late, owners)
{
    protected override bool MayOverrun(WorkItem lease, WorkerSlots worker) => false;
}
