using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting.InProcess;

namespace ActorCluster.Hosting;

/// <summary>Provides <see cref="IActorCluster"/> for a node that was started without a host.</summary>
public static class ClusterNodeExtensions
{
    /// <summary>
    /// Creates a client that calls this node in-process. It needs no listener, certificate or login, and has every permission.
    /// Disposing of it ends its own calls, not the node.
    /// </summary>
    /// <param name="node">The node. It may still be starting.</param>
    /// <param name="retryFor">How long a call is repeated after its first failure, if repeating is safe; null: 10 seconds.</param>
    public static ActorClusterClient CreateClient(this ClusterNode node, TimeSpan? retryFor = null) =>
        new(node.CreateCalls(retryFor) with { FollowsScope = true });

    internal static ClusterCalls CreateCalls(this ClusterNode node, TimeSpan? retryFor = null)
    {
        var transport = node.CreateTransport();
        return new ClusterCalls(transport, ClusterCalls.RetryTime(retryFor), node.CredentialsForMembers)
        {
            Values = node.Values,
            Skipping = TimeSetup.Of(node.System)?.Skipping,
            Faults = TimeSetup.Of(node.System)?.Faults,
        };
    }

    internal static Credentials CredentialsForMembers(this ClusterNode node) => new(node.Settings.Tls.Clients?.Handshakes());
}
