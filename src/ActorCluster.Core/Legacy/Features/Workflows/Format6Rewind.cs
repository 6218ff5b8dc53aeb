using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Removes only the failures after the last action, with all their attempts, and does not ask whether that helps.</summary>
internal sealed class Format6Rewind(WorkflowStore workflows, string? reason) : Format7Rewind(workflows, reason)
{
    private readonly IStore _store = workflows.Store;

    public override string? ObstacleOf(Instance instance) => RewindObstacles.OfState(instance);

    protected override bool CanRevive(Instance child) => ObstacleOf(child) is null;

    protected override RewindPlan FirstPlanOf(Instance instance) => new(
        instance.History.Page(_store).Events, [.. instance.Inbox.Peek(_store)], RewindReach.None, canRenumber: false, keepsUndone: false);

    protected override NumberedActions AttemptsIn(List<WorkflowEvent> history) => new([]);

    protected override bool IsTaken(WorkKey key) => false;
}
