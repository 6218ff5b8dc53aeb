using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication.Membership;

/// <summary>The dependencies of <see cref="MemberActor"/>.</summary>
/// <param name="Settings">The node's settings.</param>
/// <param name="View">The member's published status.</param>
/// <param name="Fault">Stops the node.</param>
/// <param name="Requests">The requests of this node's clients.</param>
/// <param name="Random">Gives each start of the rules its seed.</param>
/// <param name="Journal">Makes the journal's actor; the argument is true if the journal is read again after a failed write.</param>
/// <param name="StateMachine">Makes the state machine's actor; the argument is the actor that writes and reads snapshots.</param>
/// <param name="Snapshots">The snapshot folder.</param>
/// <param name="Resolve">Finds an actor of another member by its system's address and its path there.</param>
/// <param name="PeerWatcher">Makes the actor that reports peers' addresses; null for none.</param>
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
    /// Asks the cluster for its members, when this member is quarantined or newly added. The call ends when the node stops. Null if this
    /// program cannot ask.
    /// </summary>
    public Func<NodeSettings, Task<KnownCluster>>? Lookup { get; init; }

    /// <summary>Rebuilds a damaged journal, and tells its actor the result. It stops the node if that is impossible.</summary>
    public Action<MemberMessage.JournalDamaged, IActorRef>? RepairJournal { get; init; }

    /// <summary>How far the node had applied its log.</summary>
    public required AppliedMark Mark { get; init; }

    public required LostWrites Losses { get; init; }

    /// <summary>Measures the disk's free space; null if it is unknown.</summary>
    public Func<long>? FreeBytes { get; init; }

    public required RoleLimits Limits { get; init; }

    /// <summary>Keeps a copy of the snapshots, if the newest is ahead of the journal.</summary>
    public required Action<Core.Raft.SnapshotId> PutSnapshotsAside { get; init; }

    /// <summary>The other members' addresses, which the member's actor maintains for the whole node.</summary>
    public PeerDirectory Peers { get; init; } = new(Settings, Resolve);
}
