using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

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
/// <param name="Limits">When the role must hold back.</param>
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
    ISnapshotFolder Folder,
    RoleLimits Limits);

/// <param name="MaxBacklogBytes">Limits the committed entries, and the chunks of a snapshot, that wait in memory.</param>
/// <param name="MayAddVoter">Whether the data beside the log allows these members another voter.</param>
internal sealed record RoleLimits(long MaxBacklogBytes, Func<Core.Raft.Configuration, bool> MayAddVoter);
