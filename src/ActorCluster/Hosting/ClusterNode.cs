using System.ComponentModel;
using ActorCluster.Archive;
using ActorCluster.Breakers;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Compatibility;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Hosting.InProcess;
using ActorCluster.Hosting.Spaces;
using ActorCluster.Hosting.Testing;
using ActorCluster.Keys;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Members;
using ActorCluster.ReadModels;
using ActorCluster.Registers;
using ActorCluster.Rejoin;
using ActorCluster.Routing;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Running;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Akka.Actor;

namespace ActorCluster;

/// <summary>
/// One node of the cluster: its actor system, and the API for code in the same process. Safe for use by many threads at once.
/// </summary>
public sealed partial class ClusterNode : IReplica
{
    private readonly RefusalLog _refusals;
    private readonly Lazy<ClientPipeline> _pipeline;

    internal ClusterNode(Replica replica)
    {
        Replica = replica;
        _pipeline = new(() => new ClientPipeline(
            new(replica.Node.Features), replica.Served, replica.Node.Plan, replica.Node.SpaceAccess, Settings, replica.Scope.WhenStopped));
        replica.Node.RelayServer.Offer(RelayProtocol.Http, (ofSpace, call) => HttpRelay.ServeAsync(Pipeline, ofSpace, call));
        _refusals = new RefusalLog(Akka.Event.Logging.GetLogger(System, typeof(RefusalLog)));
        Keys = new KeyValueStore(this);
        Topics = new Topics(replica.TopicService, _refusals, () => InScope()?.TopicService) { Values = replica.Node.Values };
        Sagas = new SagaClient(replica.SagaService, _refusals, () => InScope()?.SagaService);
        Registers = new NodeRegisters(replica.RegisterService, _refusals);
        ReadModels = new ReadModelQueries(replica.QueryService, _refusals, () => InScope()?.QueryService);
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

    /// <summary>Unlike this facade, it ignores the caller's <see cref="Client.SpaceScope"/>.</summary>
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

    /// <summary>
    /// The node's actor system. Its event stream reports applied changes (<see cref="TopicAdvanced"/>, <see cref="SagaTouched"/>,
    /// <see cref="LeadershipChanged"/>).
    /// </summary>
    public ActorSystem System => Replica.System;

    /// <summary>Keys and values.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IKeyValueStore Keys { get; }

    /// <summary>Topics and consumer groups.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Topics Topics { get; }

    /// <summary>Registers: single keys that are replicated without a leader.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public NodeRegisters Registers { get; }

    /// <summary>Sagas, and the definitions that this node knows.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public SagaClient Sagas { get; }

    /// <summary>The circuit breakers of this node.</summary>
    public CircuitBreakers Breakers => Replica.Breakers;

    /// <summary>SQL on this node's read models.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ReadModelQueries ReadModels { get; }

    /// <summary>Counters, flags, sets and maps that this node can read and write even while it is cut off from all other members.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public SharedData Shared => Replica.Shared;

    /// <summary>The size of this node's journal on disk, in bytes; 0 if the journal is in a database server.</summary>
    public long JournalBytes => DataDirectory.JournalBytes(Settings);

    /// <summary>
    /// The cluster's ID in etcd's API, taken from the journal. If the journal has no ID or is not read yet, the ID is a stable hash of the
    /// cluster's name and its members' names.
    /// </summary>
    public ulong ClusterId => Replica.ClusterId;

    /// <summary>The cluster's ID from the journal; 0 if the journal has no ID or is not read yet.</summary>
    public ulong FoundedClusterId => Replica.View.ClusterId;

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

    /// <summary>The members in the latest configuration of this node's log; empty until the log is read.</summary>
    public Configuration Members => Replica.Members;

    /// <summary>
    /// Returns a member's ID in etcd's API, taken from the configuration. If the configuration lacks the member, returns the ID that an
    /// initial member of that name has.
    /// </summary>
    public ulong MemberId(NodeId member) => Replica.MemberId(member);

    /// <summary>
    /// Transfers leadership from this node, which must be the leader, to another member. The target is brought up to date first. Commands
    /// wait during the transfer and then go to the new leader.
    /// </summary>
    /// <param name="to">The new leader; null selects the voter whose log is most up to date.</param>
    /// <returns>The outcome, at the latest after twice the longest election timeout.</returns>
    public Task<TransferAnswer> TransferLeadershipAsync(NodeId? to) => Replica.Control.TransferLeadershipAsync(to);

    /// <summary>
    /// Changes the cluster's membership. The leader makes the change, whichever node that is. The request waits while no leader is known or
    /// the leader cannot begin yet. It ends at the latest after <see cref="RequestSettings.Timeout"/>, even if the change is still in
    /// progress. A removal first copies registers and shared data, which takes additional time.
    /// </summary>
    /// <param name="change">The change to make. A new member's ID must not have been used before.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <exception cref="ArgumentException">An address is not "host:port", or a name is invalid.</exception>
    public Task<MembershipAnswer> ChangeMembersAsync(ConfigurationChange change, CancellationToken cancellationToken) =>
        Replica.MemberChanges.ChangeAsync(change, cancellationToken);

    /// <summary>
    /// Transfers leadership if this node is the leader and there is another voter. This is the first step of a stop that clients do not
    /// notice. With an archive, it first waits for the latest writes while their upload advances, and logs an error if that fails.
    /// </summary>
    public async Task StepAsideAsync()
    {
        await Replica.Node.FlushAuditAsync();
        if (Replica.Services.Find<FinalUpload>() is { } upload && !Replica.Scope.WhenStopped.IsCompleted)
        {
            await upload.RunAsync();
        }

        await Replica.Node.StepAsideAsync();
    }

    /// <inheritdoc />
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        _refusals.WatchAsync("command", (InScope() ?? Replica).ExecuteAsync(command, cancellationToken));

    /// <inheritdoc />
    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
        (InScope() ?? Replica).ReadAsync(query, level, cancellationToken);

    /// <summary>Returns this node's current status, without waiting for an actor or another member.</summary>
    public Task<NodeStatus> StatusAsync(CancellationToken cancellationToken) => cancellationToken.IsCancellationRequested
        ? Task.FromCanceled<NodeStatus>(cancellationToken)
        : Task.FromResult(Replica.Status());

    Task<Answer> IReplica.ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        (InScope() ?? Replica).ExecuteAsync(command, cancellationToken);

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

    private Replica? InScope() => ScopedSpace.Name is { } space ? ReplicaOf(space) : null;

    private Replica ReplicaOf(string space)
    {
        var incarnation = ScopedSpace.IncarnationOf(space, Replica.Node.Plan.Current);
        return Replica.Node.Replicas.FirstOrDefault(replica => replica.Scope.Binding?.Incarnation == incarnation)
            ?? throw ScopedSpace.NotRunning(space);
    }
}
