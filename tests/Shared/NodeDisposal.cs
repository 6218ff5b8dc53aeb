using Akka.Actor;

namespace ActorCluster.Tests.Harness;

internal static class NodeDisposal
{
    /// <summary>Ends a node after its test. It does not leave the cluster's gossip first, which takes seconds.</summary>
    public static async Task DiscardAsync(this ClusterNode node)
    {
        if (!node.WhenTerminated.IsCompleted)
        {
            await CoordinatedShutdown.Get(node.System)
                .Run(CoordinatedShutdown.ClrExitReason.Instance, CoordinatedShutdown.PhaseBeforeActorSystemTerminate);
        }

        await node.WhenTerminated;
    }
}
