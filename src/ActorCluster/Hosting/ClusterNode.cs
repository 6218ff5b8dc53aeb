using ActorCluster.Archive;
using ActorCluster.Breakers;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Hosting.InProcess;
using ActorCluster.Hosting.Spaces;
using ActorCluster.Hosting.Testing;
using ActorCluster.Keys;
using ActorCluster.Machine;
using ActorCluster.ReadModels;
using ActorCluster.Rejoin;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Running;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Akka.Actor;

namespace ActorCluster;

/// <summary>
/// One node of the cluster, with its actor system. Its data is reached through <see cref="Client.IActorCluster"/>. Safe for use by many
/// threads at once.
/// </summary>
public sealed partial class ClusterNode
{
    private readonly Lazy<ClientPipeline> _pipeline;

    internal ClusterNode(Replica replica)
    {
        Replica = replica;
        _pipeline = new(() => new ClientPipeline(
            new(replica.Node.Features), replica.Served, replica.Node.Plan, replica.Node.SpaceAccess, Settings, replica.Scope.WhenStopped)
        {
            Ancestry = new(replica.Group),
        });
        replica.Node.RelayServer.Offer(RelayProtocol.Http, (ofSpace, call) => HttpRelay.ServeAsync(Pipeline, ofSpace, call));
    }

    /// <summary>The node's replica of the default space. This class is its public facade.</summary>
    internal Replica Replica { get; }

    /// <summary>Answers the node's clients, in all spaces.</summary>
    internal ClientPipeline Pipeline => _pipeline.Value;

    /// <summary>For a node that has terminated. The rejoin is given up when <paramref name="stopping"/> completes.</summary>
    internal AutomaticRejoin RejoinUntil(Task stopping) => new(Settings, Replica.Fault, Replica.View.Damage, System, stopping);

    internal HostedSpaces Spaces => Replica.Node.HostedSpaces;

    /// <summary>One for each running replica, and for the default one even after it has stopped.</summary>
    internal IEnumerable<SpaceProbe> Probes => Replica.Node.Replicas.Union([Replica]).Select(ProbeOf);

    internal Health.NodeReadiness Readiness => Health.StatusFeature.ReadinessOf(Replica);

    internal IEnumerable<string> Degradations => Replica.Node.Features.SelectMany(feature => feature.Degradations(Replica.Node));

    /// <summary>Whether a stop has left writes out of the archive. The process must then exit with a nonzero code.</summary>
    internal bool HasUnarchivedWrites => Replica.Services.Find<FinalUpload>()?.Failure is not null;

    internal ServedReplica Served => Replica.Served;

    internal NodeCheckup Checkup => Replica.Node.Checkup;

    internal ValueSerializer Values => Replica.Node.Values;

    internal CodeCalls SagaCalls => Replica.SagaService.Calls;

    /// <summary>The name of this node.</summary>
    public NodeId Name => Settings.Name;

    /// <summary>The settings that this node was started with.</summary>
    public NodeSettings Settings => Replica.Settings;

    /// <summary>The node's actor system. Its event stream has each <see cref="BreakerStateChanged"/>.</summary>
    public ActorSystem System => Replica.System;

    /// <summary>The circuit breakers of this node.</summary>
    internal CircuitBreakers Breakers => Replica.Breakers;

    /// <summary>
    /// Completes once this node has confirmed a linearizable read. Faults with <see cref="ReadUnavailableException"/> if the node stops
    /// first.
    /// </summary>
    public Task WhenServing => Replica.WhenServing;

    /// <summary>Completes when the actor system has terminated, for any reason, and another process may take the data folder.</summary>
    public Task WhenTerminated => Replica.WhenTerminated;

    /// <summary>
    /// Why the node shut itself down; null while it runs and after a requested stop. If this is not null, the process must exit with a
    /// nonzero code.
    /// </summary>
    public NodeFailure? Failed => Replica.Fault.Failure;

    /// <summary>
    /// Transfers leadership if this node is the leader and there is another voter. This is the first step of a stop that clients do not
    /// notice. With an archive, it first waits for the latest writes while their upload advances, and logs an error if that fails.
    /// </summary>
    internal async Task StepAsideAsync()
    {
        await Replica.Node.FlushAuditAsync();
        if (Replica.Services.Find<FinalUpload>() is { } upload && !Replica.Scope.WhenStopped.IsCompleted)
        {
            await upload.RunAsync();
        }

        await Replica.Node.StepAsideAsync();
    }

    /// <summary>Connects a client in this process to the pipeline.</summary>
    internal InProcessTransport CreateTransport() => new(() => Pipeline, Replica.Served, Replica.Fault, Replica.Scope.WhenStopped);

    private static SpaceProbe ProbeOf(Replica replica)
    {
        var sagas = replica.System.ActorSelection(replica.Scope.PathOf(SagasActor.Name));
        var application = new ApplicationProbe(replica, replica.QueryService, sagas, replica.Settings.Workflows);
        return new(
            replica.Group, replica.WhenServing, replica.View, replica.Pause, replica.Background, replica.Log.Requests, replica.Leases,
            application);
    }
}
