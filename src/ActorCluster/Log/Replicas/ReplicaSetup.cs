using ActorCluster.Replication;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster;

/// <summary>What distinguishes one replica from the others of its node.</summary>
/// <param name="Settings">Its members, folder and share of the memory.</param>
/// <param name="Scope">Its part of the actor system.</param>
/// <param name="Peers">Connects it to the other replicas of its space.</param>
/// <param name="Random">The source of random seeds for the rules.</param>
/// <param name="Snapshots">The folder of its snapshots.</param>
internal sealed record ReplicaSetup(NodeSettings Settings, LogScope Scope, PeerAccess Peers, Random Random, ISnapshotFolder Snapshots)
{
    /// <summary>Asks for the members if this replica has no data or is quarantined; null if this program cannot ask.</summary>
    public MemberLookup? Lookup { get; init; }

    /// <summary>The lock on the data folder, held until the actors have stopped; null in a simulation.</summary>
    public IDisposable? Claim { get; init; }

    /// <summary>Tells the role's actor that requests are waiting. If null, the actor is told at once.</summary>
    public Action<IActorRef>? Wake { get; init; }

    /// <summary>Returns a named space's current quota; 0 for none.</summary>
    public Func<long>? QuotaBytes { get; init; }
}
