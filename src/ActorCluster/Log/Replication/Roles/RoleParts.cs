using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>The dependencies of the role actors.</summary>
/// <param name="Settings">The node's settings.</param>
/// <param name="View">The member's published status.</param>
/// <param name="Fault">Stops the node.</param>
/// <param name="Requests">The requests of this node's clients.</param>
/// <param name="Peers">The other members' addresses.</param>
/// <param name="Scheduler">Provides time and timers.</param>
/// <param name="Supervisor">The member's actor.</param>
/// <param name="StateMachine">Applies committed entries.</param>
/// <param name="SnapshotFiles">Writes and reads snapshots.</param>
/// <param name="Folder">The folder of the snapshots that a leader sends.</param>
internal sealed record RoleParts(
    NodeSettings Settings,
    NodeView View,
    NodeFault Fault,
    InFlightRequests Requests,
    PeerDirectory Peers,
    IScheduler Scheduler,
    IActorRef Supervisor,
    IActorRef StateMachine,
    IActorRef SnapshotFiles,
    ISnapshotFolder Folder);
