using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Activities have no options, and always run. One whose time is over gets another attempt.</summary>
internal sealed class Format6Activities(WorkflowStore workflows) : Activities(workflows)
{
    private readonly WorkflowStore _workflows = workflows;

    public override int TimeOut(WorkerSlots worker) => 0;

    /// <summary>The instance fails too. The failure stays in its inbox, so that a rewind finds it.</summary>
    public override WorkflowFailure Refuse(WorkItem item, WorkToken attempt, WorkflowFailure reason)
    {
        var failure = base.Refuse(item, attempt, reason);
        if (_workflows.Instances.Find(item.Key.Id) is { } instance
            && instance.ExecutionId == item.Key.ExecutionId && !instance.Status.IsEnded())
        {
            _workflows.Lifecycle.Fail(instance, failure);
        }

        return failure;
    }

    protected override WorkItem WithOptions(WorkItem item, Instance instance, WorkflowEvent action) => item;

    protected override WorkflowEvent? ResultWithoutAttempt(Instance instance, WorkflowEvent action, TurnState turn) => null;
}
