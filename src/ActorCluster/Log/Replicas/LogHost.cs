using ActorCluster.Core;
using ActorCluster.Peers;
using ActorCluster.Replication;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster;

/// <summary>The services that a node provides to a <see cref="ReplicatedLog"/>.</summary>
internal sealed record LogHost(
    NodeSettings Settings, ActorSystem System, NodeFault Fault, PeerAccess Peers, Random Random, ISnapshotFolder Snapshots)
{
    public LogScope Scope { get; init; } = LogScope.Of(System);

    public required Modules.OperationCatalog Operations { get; init; }

    public required Action<IEnumerable<Backups.SideRecord>, Core.Raft.Configuration> RestoreSideData { get; init; }

    public AuthView Auth { get; init; } = new();

    /// <summary>Returns a named space's current quota; 0 for none.</summary>
    public Func<long>? QuotaBytes { get; init; }

    /// <summary>Asks an existing cluster for its members; null if this program cannot ask.</summary>
    public MemberLookup? Lookup { get; init; }

    /// <summary>False for simulated nodes, which share one process, and so one release.</summary>
    public bool HasOwnFolder { get; init; }

    /// <summary>Times the repairs. Only a simulation replaces it: a test's clock must not start scrubs.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Tells the role's actor that requests are waiting. If null, the actor is told at once.</summary>
    public Action<IActorRef>? Wake { get; init; }

    /// <inheritdoc cref="NodeCapacity.HeapProblem"/>
    public required Func<string?> HeapProblem { get; init; }

    public required IPeerCalls PeerCalls { get; init; }

    /// <inheritdoc cref="Machine.FormatGate.Cluster"/>
    public Machine.FormatGate? ClusterFormats { get; init; }
}
