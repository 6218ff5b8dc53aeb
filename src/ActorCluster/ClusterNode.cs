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
/// One node of the cluster: its actor system, and the way in for whoever runs in the same process. Safe for use by many threads at once.
/// </summary>
public sealed partial class ClusterNode : IReplica
{
    private readonly NodeView _view;
    private readonly NodeFault _fault;
    private readonly InFlightRequests _requests;
    private readonly UpgradeGate _upgrades;
    private readonly NodeCapacity _capacity;
    private readonly NodeFeatures _features;
    private readonly IActorRef _member;
    private readonly ulong _namedClusterId;

    /// <summary>Starts a node's actors in a system that is there.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="features">What stands on its state.</param>
    /// <param name="system">Made with <see cref="AkkaConfiguration"/>.</param>
    /// <param name="peers">How its member reaches the others.</param>
    /// <param name="random">Gives the rules their seeds.</param>
    /// <param name="snapshots">Where its snapshots are.</param>
    /// <param name="lookup">Asks a cluster that is there, where this node has no data or is shut out; null where nobody can ask.</param>
    /// <param name="claim">Its data folder, until its actors have ended; null where nobody else could take it.</param>
    /// <param name="wake">Tells the role that clients' requests wait; null: at once.</param>
    internal ClusterNode(
        NodeSettings settings, NodeFeatures features, ActorSystem system, PeerAccess peers, Random random, ISnapshotFolder snapshots, MemberLookup? lookup, IDisposable? claim = null, Action<IActorRef>? wake = null)
    {
        _features = features;
        Keys = new KeyValueStore(this);
        Settings = settings;
        System = system;
        _namedClusterId = StableId.Of([settings.ClusterName, .. settings.Members.Select(member => member.Name.Name)]);
        _view = new NodeView(settings.Name) { SagaArchive = new SagaArchive(settings.DataDirectory, system.Log) };
        var clock = ClusterClock.Of(system.Scheduler);
        var stall = new ApplyStall(_view, () => _ = StepAsideAsync());
        Checkup = new NodeCheckup(settings, system.Log)
        {
            OtherWarnings = () => [.. clock.Warnings(_view.Machine.UnixMs), .. features.Check(), .. stall.Check()],
        };
        Gate = new AccessGate(this);
        _fault = new NodeFault(system);
        Leases = new KeyLeases(this, _view.LeaseDeadlines, new SchedulerTime(system.Scheduler));
        Uploads = new Uploads(new MemoryBudget(settings.Memory.TransferBytes, new SchedulerTime(system.Scheduler)));
        Subscribers = new MemoryBudget(settings.Memory.TransferBytes, new SchedulerTime(system.Scheduler));
        _requests = new InFlightRequests(settings, _view, system.Scheduler, wake);
        _upgrades = new UpgradeGate(OtherMembersAsync, LogFormatOfAsync, _requests.ExecuteAsync);
        Func<Query?, CancellationToken, Task<ReadAnswer>> read =
            (query, token) => _requests.ReadAsync(new ReadRequest(query, Consistency.Linearizable), token);
        var deletions = new DeletionLimit(HeapLimit.Bytes, _view, read, _upgrades.ExecuteAsync);
        var operations = new TxnLimit(settings.Requests.MaxOperations, deletions.ExecuteAsync);
        _capacity = new NodeCapacity(settings, _view, read, operations.ExecuteAsync) { HeapProblem = () => Checkup.Heap?.Problem };
        system.RegisterOnTermination(() => _requests.Close(Failures.Stopped()));
        var stopping = new CancellationTokenSource();
        system.RegisterOnTermination(stopping.Cancel);
        Metrics = new NodeMetrics(this, _view, _requests, features);
        system.RegisterOnTermination(Metrics.Dispose);
        var founding = new BootstrapParts(settings, _fault, peers.Resolve, lookup, stopping.Token)
        {
            ShowObstacle = text => _view.BootstrapObstacle = text,
        };
        var start = ProcessStart.Draw(random);
        var parts = new MemberParts(
            settings,
            _view,
            _fault,
            _requests,
            random,
            isAgain => Journal((dataId, member) => Props.Create(() => new BootstrapActor(founding, dataId, member)), start, settings, _fault, isAgain, _view.Writes),
            files => StateMachine(_view, _requests, _fault, settings.Snapshot, files),
            snapshots,
            peers.Resolve,
            peers.Watcher)
        {
            Lookup = lookup is null ? null : asked => lookup(asked, stopping.Token),
            Mark = claim is null ? null : new AppliedMark(settings.DataDirectory, _view, system.Log),
        };
        Peers = parts.Peers;
        _features.Start(system, this);
        _features.StartRegisters(system, _view, _fault, parts.Peers, peers, () => WhenServing is { IsCompletedSuccessfully: true }, random);
        _member = system.ActorOf(Props.Create(() => new MemberActor(parts)), "raft");
        WhenTerminated = claim is null ? system.WhenTerminated : ReleaseAsync(claim, parts.Mark!);
        WhenServing = ServeAsync();

        // With parameters alone: whatever else stands in the expression of Props Akka.NET compiles, each time anew, which takes a node's start several milliseconds.
        static Props Journal(Func<Guid, IActorRef, Props> founder, ProcessStart start, NodeSettings settings, NodeFault fault, bool isAgain, DurationHistogram writes) =>
            Props.Create(() => new JournalActor(founder, start, settings, fault, isAgain, writes));

        static Props StateMachine(NodeView view, InFlightRequests requests, NodeFault fault, SnapshotSettings settings, IActorRef files) =>
            Props.Create(() => new StateMachineActor(view, requests, fault, settings, files));
    }

    /// <summary>How many commands of this node's clients have gone to another leader, because theirs was lost.</summary>
    internal int CommandsTakenBack => _requests.TakenBack;

    /// <summary>The latest format of commands that it can apply.</summary>
    internal static int KnownLogFormat => LogFormat.Known;

    /// <summary>What its actors show of themselves.</summary>
    internal NodeView View => _view;

    /// <summary>Why sagas must stop multiplying; null if they may go on.</summary>
    internal string? SagasProblem => _capacity.SagasProblem;

    /// <summary>Where the other members are.</summary>
    internal PeerDirectory Peers { get; }

    /// <summary>Leases of keys.</summary>
    internal KeyLeases Leases { get; }

    /// <summary>Room for large requests while they arrive.</summary>
    internal Uploads Uploads { get; }

    /// <summary>Room for events on their way to subscribers.</summary>
    internal MemoryBudget Subscribers { get; }

    /// <summary>Admits the requests of clients. Calls from within the process do not pass it.</summary>
    internal AccessGate Gate { get; }

    /// <summary>Watches its folder, disk and certificates.</summary>
    internal NodeCheckup Checkup { get; }

    internal KeyRoom KeyRoom => _capacity.KeyRoom;

    /// <summary>What an operator watches.</summary>
    internal NodeMetrics Metrics { get; }

    /// <summary>This node.</summary>
    public NodeId Name => Settings.Name;

    /// <summary>What it was started with.</summary>
    public NodeSettings Settings { get; }

    /// <summary>
    /// Its actors; the event stream says what was applied (<see cref="TopicAdvanced"/>, <see cref="SagaTouched"/>, <see
    /// cref="LeadershipChanged"/>).
    /// </summary>
    public ActorSystem System { get; }

    /// <summary>Keys and values.</summary>
    public IKeyValueStore Keys { get; }

    /// <summary>Topics and consumer groups.</summary>
    public Topics Topics => _features.Topics;

    /// <summary>Single keys without a leader.</summary>
    public NodeRegisters Registers => _features.Registers;

    /// <summary>Sagas, and the definitions that this node knows.</summary>
    public SagaClient Sagas => _features.Sagas;

    /// <summary>The circuit breakers of this node.</summary>
    public CircuitBreakers Breakers => _features.Breakers;

    /// <summary>SQL on this node's read models.</summary>
    public ReadModelQueries ReadModels => _features.ReadModels;

    /// <summary>Counters, flags, sets and maps that this node reads and writes also when it is cut off from all others.</summary>
    public SharedData Shared => _features.Shared;

    /// <summary>The size of this node's journal on its disk, in bytes; 0 where the journal is in a database server.</summary>
    public long JournalBytes => DataDirectory.JournalBytes(Settings);

    /// <summary>
    /// The cluster's number on etcd's wire: as the journal has it; where that does not say it, or not yet, a stable hash of the cluster's name and its members' names.
    /// </summary>
    public ulong ClusterId => _view.ClusterId is not 0 and var founded ? founded : _namedClusterId;

    /// <summary>The cluster's id as the journal has it; 0 where that does not say it, or not yet.</summary>
    public ulong FoundedClusterId => _view.ClusterId;

    /// <summary>Completes once this node has confirmed a linearizable read; faulted where the node stops before.</summary>
    public Task WhenServing { get; }

    /// <summary>Completes when the actor system has ended, whichever way, and another process may have the data folder.</summary>
    public Task WhenTerminated { get; }

    /// <summary>
    /// Why the node stopped by itself; null while it runs, and after a stop that was asked for. The process must then exit with a code
    /// that is not 0.
    /// </summary>
    public NodeFailure? Failed => _fault.Failure;

    /// <inheritdoc />
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        _capacity.ExecuteAsync(command, cancellationToken);

    /// <inheritdoc />
    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) => level.Error is { } error
        ? Task.FromException<ReadAnswer>(new ArgumentException(error, nameof(level)))
        : _requests.ReadAsync(new ReadRequest(query, level), cancellationToken);

    /// <summary>As <see cref="ExecuteAsync"/>, but also while the keys are over their quota.</summary>
    internal Task<Answer> ExecuteBeyondQuotaAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        _upgrades.ExecuteAsync(command, cancellationToken);

    /// <summary>Completes when <see cref="View"/> shows all that a read of this level would see.</summary>
    internal Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        _requests.ReadAsync(new ReadRequest(null, level), cancellationToken);

    /// <summary>Catches up with the cluster; a node that has lost its leader, with its own state.</summary>
    internal Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) =>
        CatchUpAsync(_view.Member.Leader is null && WhenServing.IsCompleted ? Consistency.Local : Consistency.Linearizable, cancellationToken);

    /// <summary>Where this node stands now; never waits for anybody.</summary>
    public Task<NodeStatus> StatusAsync(CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? Task.FromCanceled<NodeStatus>(cancellationToken) : Task.FromResult(Status());

    internal NodeStatus Status()
    {
        var status = _view.Status(System.Scheduler.HighResMonotonicClock);

        // Warnings are shown without a login, and a cause can quote data.
        var withCauses = Gate.ShowsCauses;
        var still = ReadModels.Status().Where(model => model.Problem is not null)
            .Select(model => $"read model {model.Name} stands still{(withCauses ? $": {model.Problem}" : "")}")
            .Concat(Sagas.Stranded.Warnings(withCauses))
            .Concat(_features.Warnings());
        var around = withCauses ? Checkup.Last.Warnings : Checkup.Last.PublicWarnings;
        return status with
        {
            Warnings = [.. status.Warnings, .. around, .. _capacity.Warnings(), .. still, .. Breakers.Warnings(withCauses)],
        };
    }
}
