using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Entities have no hubs.</summary>
internal sealed class Format6EntityMail(WorkflowStore workflows) : EntityMail(workflows)
{
    protected override string HubOfNextTurn(Entity entity) => "";
}

/// <summary>A refused signal parks the whole entity.</summary>
internal sealed class Format6EntityTurn(WorkflowStore workflows, WorkItem turn) : EntityTurn(workflows, turn)
{
    private readonly Dispatcher _work = workflows.Work;
    private readonly WorkItem _turn = turn;

    protected override void ParkSignal(WorkflowFailure failure) => _work.Park(_turn, failure.Message);
}
