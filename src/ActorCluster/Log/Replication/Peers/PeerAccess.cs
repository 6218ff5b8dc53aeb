using Akka.Actor;

namespace ActorCluster.Replication.Peers;

/// <summary>How a node's member reaches the others, and learns where they are.</summary>
/// <param name="Resolve">Finds an actor by its system's address and its path there.</param>
/// <param name="Watcher">Makes the actor that reports peers' addresses; null for none.</param>
internal sealed record PeerAccess(Func<Address, string, IActorRef> Resolve, Func<PeerDirectory, IActorRef, Props>? Watcher)
{
    /// <summary>Takes the role's envelopes; null if each goes to its receiver's role as a message of its own.</summary>
    public Action<PeerEnvelope>? Courier { get; init; }

    /// <summary>Uses the remoting and the gossip of an actor system.</summary>
    public static PeerAccess ByRemoting(ActorSystem system) => new(
        (address, path) => ((ExtendedActorSystem)system).Provider.ResolveActorRef($"{address}{path}"),
        (peers, member) => Props.Create(() => new PeerWatcher(peers, member)));

    /// <summary>The same for a space, whose actors have other paths.</summary>
    public PeerAccess Within(LogScope scope, Action<PeerEnvelope> courier) => this with
    {
        Resolve = (address, path) => Resolve(address, path is PeerDirectory.MemberPath or PeerDirectory.RolePath
            ? scope.PathOf(path["/user/".Length..])
            : path),
        Courier = courier,
    };
}
