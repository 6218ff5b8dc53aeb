using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>A cancel does not wait for running activities.</summary>
internal sealed class Format8CanceledAttempts(WorkflowStore workflows) : CanceledAttempts(workflows)
{
    public override WorkItem Await(WorkItem activity) => activity;

    public override void HoldTurn(Instance instance)
    {
    }

    public override void NoteSuccess(WorkItem activity)
    {
    }
}

/// <summary>A failed cleanup is not listed.</summary>
internal sealed class Format8CancelOutcome(WorkflowStore workflows) : CancelOutcome(workflows)
{
    public override string? NoticeVersion => null;

    public override bool AsksForEnd(Instance instance, List<WorkflowEvent> actions) => false;

    protected override string? ErrorOf(Instance instance, WorkflowFailure? ofCode) => null;
}
