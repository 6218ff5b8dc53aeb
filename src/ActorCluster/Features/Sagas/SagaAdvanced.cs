using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas.Wire;

internal sealed partial class SagaAdvanced
{
    /// <summary>The saga as this node's state machine has moved it. It is not serialized, so a copy of the answer has null.</summary>
    internal SagaState? Saga { get; init; }

    /// <summary>Whether an operator's move has found nothing to do. It is not serialized either.</summary>
    internal bool IsUnchanged { get; set; }
}
