using ActorCluster.Replication;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>What a member's actor works with.</summary>
/// <param name="Settings">The node's settings.</param>
/// <param name="View">Where it shows itself.</param>
/// <param name="Fault">Stops the node.</param>
/// <param name="Requests">The requests of this node's clients.</param>
/// <param name="Random">Gives each start of the rules its seed.</param>
/// <param name="Journal">Makes its journal's actor; is told whether the journal is read again, after a write that failed.</param>
/// <param name="StateMachine">Makes its state machine's actor, which is told who writes and reads snapshots.</param>
/// <param name="Snapshots">Where its snapshots are.</param>
/// <param name="Resolve">Finds an actor of another member: its system's address, and the path there.</param>
/// <param name="PeerWatcher">Makes the actor that tells where peers are; null for none.</param>
internal sealed record MemberParts(
    NodeSettings Settings,
    NodeView View,
    NodeFault Fault,
    InFlightRequests Requests,
    Random Random,
    Func<bool, Props> Journal,
    Func<IActorRef, Props> StateMachine,
    ISnapshotFolder Snapshots,
    Func<Address, string, IActorRef> Resolve,
    Func<PeerDirectory, IActorRef, Props>? PeerWatcher)
{
    /// <summary>
    /// Asks the cluster who its members are, where this one is shut out; ends with the node. Null where this program cannot ask.
    /// </summary>
    public Func<NodeSettings, Task<KnownCluster>>? Lookup { get; init; }

    /// <summary>How far the node had applied its log; null for a node without a folder of its own.</summary>
    public AppliedMark? Mark { get; init; }

    /// <summary>Where the other members are, as the member's actor keeps it for the whole node.</summary>
    public PeerDirectory Peers { get; init; } = new(Settings, Resolve);
}
