using ActorCluster.Core.Overload;
using ActorCluster.Replication.Peers;
using ActorCluster.Settings;
using ActorCluster.Snapshots;

namespace ActorCluster.Replicas;

/// <summary>What distinguishes one replica from the others of its node.</summary>
/// <param name="Settings">Its members, folder and share of the memory.</param>
/// <param name="Scope">Its part of the actor system.</param>
/// <param name="Peers">Connects it to the other replicas of its space.</param>
/// <param name="Snapshots">The folder of its snapshots.</param>
/// <param name="Claim">The lock on its folder, held until the actors have stopped.</param>
internal sealed record ReplicaSetup(NodeSettings Settings, LogScope Scope, PeerAccess Peers, ISnapshotFolder Snapshots, IDisposable Claim)
{
    /// <summary>Asks for the members if this replica has no data or is quarantined; null if this program cannot ask.</summary>
    public MemberLookup? Lookup { get; init; }

    /// <summary>Returns a named space's current quota; 0 for none.</summary>
    public Func<long>? QuotaBytes { get; init; }

    /// <summary>Returns a named space's current rate limit.</summary>
    public Func<RateLimit>? RateLimit { get; init; }

    /// <summary>Problems from before the actors' start. The status shows them until the replica stops.</summary>
    public IReadOnlyList<string> StartWarnings { get; init; } = [];
}
