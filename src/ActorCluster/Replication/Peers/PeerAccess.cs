using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>How a node's member reaches the others, and learns where they are.</summary>
/// <param name="Resolve">Finds an actor by its system's address and its path there.</param>
/// <param name="Watcher">Makes the actor that reports peers' addresses; null for none.</param>
internal sealed record PeerAccess(Func<Address, string, IActorRef> Resolve, Func<PeerDirectory, IActorRef, Props>? Watcher)
{
    /// <summary>Uses the remoting and the gossip of an actor system.</summary>
    public static PeerAccess ByRemoting(ActorSystem system) => new(
        (address, path) => ((ExtendedActorSystem)system).Provider.ResolveActorRef($"{address}{path}"),
        (peers, member) => Props.Create(() => new PeerWatcher(peers, member)));
}
