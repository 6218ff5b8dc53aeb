using Akka.Actor.Setup;
using Akka.Configuration;

namespace ActorCluster.AkkaPlugins;

/// <summary>The IDs and default settings of the plugins.</summary>
public static class ActorClusterPlugins
{
    /// <summary>For <c>akka.persistence.journal.plugin</c>.</summary>
    public const string Journal = "akka.persistence.journal.actorcluster";

    /// <summary>For <c>akka.persistence.snapshot-store.plugin</c>.</summary>
    public const string SnapshotStore = "akka.persistence.snapshot-store.actorcluster";

    /// <summary>For <c>lease-implementation</c>, <c>use-lease</c> and <c>LeaseProvider.GetLease</c>.</summary>
    public const string Lease = "akka.coordination.lease.actorcluster";

    /// <summary>A fallback for the application's HOCON. It defines the plugins and chooses none of them.</summary>
    public static Config DefaultConfig => ConfigurationFactory.FromResource("plugins.conf", typeof(ActorClusterPlugins).Assembly);
}

/// <summary>Gives an actor system the node in its own process. Plugins without <c>endpoints</c> use it.</summary>
/// <param name="node">Stop it after the actor system.</param>
public sealed class ActorClusterSetup(ClusterNode node) : Setup
{
    internal ClusterNode Node { get; } = node;
}
