namespace ActorCluster.Client.Wire;

/// <summary>Endpoints that take calls one after the other, as in <see cref="ClusterCalls"/>.</summary>
internal interface IEndpointTurns<out TNode>
{
    TimeSpan RetryFor { get; }

    int Count { get; }

    int Turn { get; }

    TNode NodeAt(int turn);

    void MoveOn(int from);
}
