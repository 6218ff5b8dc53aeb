using System.ComponentModel;
using ActorCluster.Auth;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Events;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.ReadModels;
using ActorCluster.Registers;
using ActorCluster.Replication;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Shared;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using ActorCluster.Telemetry;
using Akka.Actor;

namespace ActorCluster;

/// <summary>
/// One node of the cluster: its actor system, and the API for code in the same process. Safe for use by many threads at once.
/// </summary>
public sealed partial class ClusterNode : IReplica, IFormatAgreement
{
    private readonly NodeFault _fault;
    private readonly NodeFeatures _features;
    private readonly RefusalLog _refusals;
    private readonly ulong _clusterIdFromNames;

    /// <summary>Starts a node's actors in an existing actor system.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="features">The features that are built on the node's state.</param>
    /// <param name="system">An actor system created with <see cref="AkkaConfiguration"/>.</param>
    /// <param name="peers">Connects this member to the others.</param>
    /// <param name="random">The source of random seeds for the rules.</param>
    /// <param name="snapshots">The folder of the node's snapshots.</param>
    /// <param name="lookup">
    /// Asks an existing cluster for its members if this node has no data or is quarantined; null if this program cannot ask.
    /// </param>
    /// <param name="claim">
    /// The lock on the data folder, held until the actors have stopped; null if no other process could take the folder.
    /// </param>
    /// <param name="wake">Tells the role's actor that client requests are waiting. If null, the actor is told at once.</param>
    /// <param name="home">Makes this a space's replica on another node; null for that node itself, which has the default log.</param>
    internal ClusterNode(
        NodeSettings settings,
        NodeFeatures features,
        ActorSystem system,
        PeerAccess peers,
        Random random,
        ISnapshotFolder snapshots,
        MemberLookup? lookup,
        IDisposable? claim = null,
        Action<IActorRef>? wake = null,
        Spaces.ReplicaHome? home = null)
    {
        (_features, Root, Scope) = (features, home?.Root ?? this, home?.Scope ?? LogScope.Of(system));
        (Keys, Forwarders) = (new KeyValueStore(this), new(this));
        Settings = settings;
        System = system;
        _clusterIdFromNames = StableId.Of([settings.ClusterName, .. settings.Members.Select(member => member.Name.Name)]);
        _fault = new NodeFault(Scope);
        var formats = new MemberFormats(this);
        Log = new ReplicatedLog(new LogHost(settings, system, _fault, peers, random, snapshots)
        {
            Scope = Scope,
            Auth = home is null ? new() : new(Root.View.Auth, Scope.Space!),
            QuotaProblem = home?.QuotaProblem,
            Lookup = lookup,
            HasOwnFolder = claim is not null,
            Time = claim is null ? new SchedulerTime(system.Scheduler) : TimeProvider.System,
            Wake = wake,
            HeapProblem = () => Checkup?.Heap?.Problem,
            FormatOf = formats.LogFormatOfAsync,
            ClusterFormat = home is null ? null : () => Root.Log.Admission.AgreedFormat,
            WithAgreement = formats.ProjectionsOfMembers,
        });
        var clock = ClusterClock.Of(system.Scheduler);
        var stall = new ApplyStall(View, () => _ = StepAsideAsync());
        CheckLog = () => [.. clock.Warnings(View.Machine.UnixMs), .. features.Check(), .. stall.Check(), .. Damage()];
        Checkup = home?.Root.Checkup ?? new NodeCheckup(settings, system.Log) { OtherWarnings = CheckLog };
        ScheduledBackups = settings.Backups is { } backups ? new ScheduledBackups(this, backups) : null;
        Gate = new AccessGate(this);
        Leases = new KeyLeases(this, View.LeaseDeadlines, new SchedulerTime(system.Scheduler));
        Uploads = home?.Root.Uploads ?? new Uploads(new MemoryBudget(settings.Memory.TransferBytes, new SchedulerTime(system.Scheduler)));
        Subscribers = home?.Root.Subscribers ?? new MemoryBudget(settings.Memory.TransferBytes, new SchedulerTime(system.Scheduler));
        Metrics = new NodeMetrics(this, View, Log.Requests, features);
        Scope.OnStop(Metrics.Dispose);
        _features.Start(Scope, this);
        var refusals = _refusals = new RefusalLog(Akka.Event.Logging.GetLogger(system, typeof(RefusalLog)));
        (Topics, Sagas) = (new Topics(TopicService, refusals) { Values = Values }, new SagaClient(SagaService, refusals));
        (Registers, ReadModels) = (new NodeRegisters(RegisterService, refusals), new ReadModelQueries(QueryService, refusals));
        if (IsRoot)
        {
            _features.StartRegisters(system, View, _fault, Peers, peers, () => WhenServing is { IsCompletedSuccessfully: true }, random);
            Spaces = claim is null ? null : new Spaces.NodeSpaces(this, features, peers);
        }

        Log.Start();
        WhenTerminated = claim is null ? system.WhenTerminated : ReleaseAsync(claim, snapshots.Stores, Log.Mark!);
        WhenServing = Log.WaitUntilServingAsync();

        string[] Damage() => View.Damage.Problem is { } problem ? [$"{problem}, and is not repaired yet"] : [];
    }

    /// <summary>The node itself, if this object is its replica of a space.</summary>
    internal ClusterNode Root { get; }

    internal bool IsRoot => Root == this;

    internal LogScope Scope { get; }

    /// <summary>Null for a space's replica, and for a simulated node.</summary>
    internal Spaces.NodeSpaces? Spaces { get; }

    internal Spaces.Forwarders Forwarders { get; }

    /// <summary>Finds the problems of this log that raise no error. For one thread at a time.</summary>
    internal Func<IEnumerable<string>> CheckLog { get; }

    /// <summary>This node's replica of the cluster's log.</summary>
    internal ReplicatedLog Log { get; }

    /// <summary>Stops this node.</summary>
    internal NodeFault Fault => _fault;

    /// <summary>How many commands of this node's clients were sent again to a new leader because the previous leader was lost.</summary>
    internal int ResentCommands => Log.Requests.ResentCommands;

    /// <summary>The latest log format that this node can apply.</summary>
    internal static int KnownLogFormat => LogFormat.Known;

    /// <summary>The state that this node's actors publish.</summary>
    internal NodeView View => Log.View;

    /// <summary>Converts the application's values.</summary>
    internal Client.ValueSerializer Values => _features.Values;

    /// <summary>Why sagas that start themselves several times must stop doing so; null if they may continue.</summary>
    internal string? SagasProblem => Log.Admission.Capacity.SagasProblem;

    /// <summary>This node for the sagas' own commands, whose starts are complete.</summary>
    internal IReplica ForSagas => Log;

    /// <summary>The addresses of the other members.</summary>
    internal PeerDirectory Peers => Log.Peers;

    internal TopicService TopicService => _features.Topics;

    internal SagaService SagaService => _features.Sagas;

    internal Workflows.WorkflowService WorkflowService => _features.Workflows;

    internal Schedules.ScheduleService Schedules => _features.Schedules;

    internal RegisterService RegisterService => _features.Registers;

    internal QueryService QueryService => _features.ReadModels;

    internal SharedParts? SharedParts => _features.SharedParts;

    /// <summary>Null if the settings name no folder for backups.</summary>
    internal ScheduledBackups? ScheduledBackups { get; }

    internal PositionReporter Positions => _features.Positions;

    internal int RequestsInFlight => Log.Requests.Count;

    /// <summary>Leases of keys.</summary>
    internal KeyLeases Leases { get; }

    /// <summary>The memory budget for large requests while they arrive.</summary>
    internal Uploads Uploads { get; }

    /// <summary>The memory budget for events on their way to subscribers.</summary>
    internal MemoryBudget Subscribers { get; }

    /// <summary>Checks the access rights of client requests. Calls from within the process bypass this check.</summary>
    internal AccessGate Gate { get; }

    /// <summary>Monitors the node's folder, disk and certificates.</summary>
    internal NodeCheckup Checkup { get; }

    internal KeyRoom KeyRoom => Log.Admission.Capacity.KeyRoom;

    /// <summary>The node's metrics.</summary>
    internal NodeMetrics Metrics { get; }

    /// <summary>The name of this node.</summary>
    public NodeId Name => Settings.Name;

    /// <summary>The settings that this node was started with.</summary>
    public NodeSettings Settings { get; }

    /// <summary>
    /// The node's actor system. Its event stream reports applied changes (<see cref="TopicAdvanced"/>, <see cref="SagaTouched"/>,
    /// <see cref="LeadershipChanged"/>).
    /// </summary>
    public ActorSystem System { get; }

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
    public CircuitBreakers Breakers => _features.Breakers;

    /// <summary>SQL on this node's read models.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ReadModelQueries ReadModels { get; }

    /// <summary>Counters, flags, sets and maps that this node can read and write even while it is cut off from all other members.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public SharedData Shared => _features.Shared;

    /// <summary>The size of this node's journal on disk, in bytes; 0 if the journal is in a database server.</summary>
    public long JournalBytes => DataDirectory.JournalBytes(Settings);

    /// <summary>
    /// The cluster's ID in etcd's API, taken from the journal. If the journal has no ID or is not read yet, the ID is a stable hash of the
    /// cluster's name and its members' names.
    /// </summary>
    public ulong ClusterId => View.ClusterId is not 0 and var recorded ? recorded : _clusterIdFromNames;

    /// <summary>The cluster's ID from the journal; 0 if the journal has no ID or is not read yet.</summary>
    public ulong FoundedClusterId => View.ClusterId;

    /// <summary>
    /// Completes once this node has confirmed a linearizable read. Faults with <see cref="ReadUnavailableException"/> if the node stops
    /// first.
    /// </summary>
    public Task WhenServing { get; }

    /// <summary>Completes when the actor system has terminated, for any reason, and another process may take the data folder.</summary>
    public Task WhenTerminated { get; }

    /// <summary>
    /// Why the node shut itself down; null while it runs and after a requested stop. If this is not null, the process must exit with a
    /// nonzero code.
    /// </summary>
    public NodeFailure? Failed => _fault.Failure;

    /// <inheritdoc />
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        _refusals.WatchAsync("command", SubmitAsync(command, cancellationToken));

    Task<Answer> IReplica.ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        SubmitAsync(command, cancellationToken);

    /// <summary>Executes a command for a protocol, which passes a refusal on to its caller instead of logging it.</summary>
    internal Task<Answer> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        if (!Log.Admission.TryParse(command, out var parsed, out var refusal))
        {
            return Task.FromResult(refusal);
        }

        var started = parsed.Has(Machine.Wire.Operation.StartSagaFieldNumber)
            ? SagaService.StartsInCommands.TryExecute(parsed.Bytes, cancellationToken)
            : null;
        return started ?? Log.Admission.ExecuteAsync(parsed, cancellationToken);
    }

    /// <inheritdoc />
    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
        Log.ReadAsync(query, level, cancellationToken);

    /// <summary>Like <see cref="ExecuteAsync"/>, but also works while the keys exceed their quota.</summary>
    internal Task<Answer> ExecuteBeyondQuotaAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        Log.Admission.ExecuteBeyondQuotaAsync(command, cancellationToken);

    /// <summary>Completes when <see cref="View"/> shows everything that a read at this level would see.</summary>
    internal Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        Log.CatchUpAsync(level, cancellationToken);

    /// <summary>Catches up with the cluster. A node that has lost its leader catches up only with its local state.</summary>
    internal Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) =>
        CatchUpAsync(
            View.Member.Leader is null && WhenServing.IsCompleted ? Consistency.Local : Consistency.Linearizable, cancellationToken);

    /// <summary>Returns this node's current status, without waiting for an actor or another member.</summary>
    public Task<NodeStatus> StatusAsync(CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? Task.FromCanceled<NodeStatus>(cancellationToken) : Task.FromResult(Status());

    internal NodeStatus Status() => NodeWarnings.AddTo(View.Status(System.Scheduler.HighResMonotonicClock), this, _features);

    /// <inheritdoc cref="StateMachine.UpgradeGate.HasConsentAsync"/>
    internal Task<bool> HasConsentAsync(int logFormat) => Log.Admission.Upgrades.HasConsentAsync(logFormat);

    ValueTask<bool> IFormatAgreement.AgreeOnFormatAsync(int format, CancellationToken cancellationToken) =>
        Log.AgreeOnFormatAsync(format, cancellationToken);
}
