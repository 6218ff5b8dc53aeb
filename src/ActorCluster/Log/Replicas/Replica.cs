using System.Diagnostics.CodeAnalysis;
using ActorCluster.Access;
using ActorCluster.Admission;
using ActorCluster.Audit;
using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine.Wire;
using ActorCluster.Peers;
using ActorCluster.Replication.Peers;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using ActorCluster.Telemetry;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>
/// One space's log, store and features on one node. The default space is a replica like any other. Only the declarations of features see
/// this class: they hand its parts to the classes that use them. Thread-safe.
/// </summary>
internal sealed class Replica : IClientCommands
{
    private readonly ApplyStall _stall;
    private readonly List<Func<ParsedCommand, CancellationToken, Task<Answer>?>> _interceptors = [];
    private readonly List<Func<Task>> _folderUsers = [];

    /// <summary>Only <see cref="LocalNode.Start"/> calls this.</summary>
    public Replica(LocalNode node, ReplicaSetup setup)
    {
        Node = node;
        Setup = setup;
        var ofDefault = IsDefault ? null : node.Default;
        View = new NodeView(Name)
        {
            SpaceName = Scope.Space,
            KeyCacheBytes = Settings.Store.HeapBytes,
            Auth = ofDefault is null ? new(requiresLogins: Settings.RequiresLogins) : new((ofDefault.View.Auth, Scope.Space!)),
            Damage = new() { IsRepairable = Settings.Repair.IsAutomatic },
            HeapBudget = node.Heap,
            Buffers = node.Buffers.Join(),
        };
        Scope.OnStop(View.Buffers.Leave);
        View.Heap.MoveTo(node.Heap.Used);
        Scope.OnStop(() => View.Heap.MoveTo(null));
        Group = new ReplicaGroup(View, Settings);
        Fault = new NodeFault(Scope);
        Pause = new PauseView(View, ofDefault?.View ?? View);
        Background = new BackgroundRunner(Scope, Platform.Disk, () => IsWorkPaused);
        Peers = new(Settings, setup.Peers.Resolve) { Courier = setup.Peers.Courier };
        PeerCalls = new PeerCalls(Group, Peers, Scope);
        var auditLog = Akka.Event.Logging.GetLogger(System, typeof(AuditTrail));
        Audit = new AuditTrail(Name, Scope.Space ?? Core.Spaces.Space.Default, Settings.Audit, Time, auditLog);
        Log = new ReplicatedLog(this);
        AuditWriter = new AuditWriter(Audit, Log, Formats, View, Settings.Requests.MaxBytes, UpkeepTime);
        Users = ofDefault?.Users ?? new NodeUsers(Log, View, WhenServing);
        Control = new MemberControl(Log.Actors, View, Log.Requests, Scope.WhenStopped, UpkeepTime);
        Maintenance = new LogMaintenance(Log.Actors, View, Log.Requests, Scope, UpkeepTime, Settings.Requests.Timeout);
        Metrics = new NodeMetrics(Name, ofDefault?.Metrics, DefineMetrics);
        Scope.OnStop(Metrics.Dispose);
        Func<Task> stepAside = IsDefault ? node.StepAsideAsync : Control.StepAsideAsync;
        _stall = new ApplyStall(View, () => stepAside().Observe("stepping aside", Scope.Log));
    }

    public LocalNode Node { get; }

    public ReplicaSetup Setup { get; }

    public ReplicatedLog Log { get; }

    public BackgroundRunner Background { get; }

    public PauseView Pause { get; }

    /// <summary>A handover also pauses the work, because the results of its calls could not be stored.</summary>
    public bool IsWorkPaused => Pause.IsPaused || Node.Fence.IsHeld;

    public AuditTrail Audit { get; }

    public AuditWriter AuditWriter { get; }

    public NodeMetrics Metrics { get; }

    /// <summary>The services of this replica's features. Each feature names its own with extension properties.</summary>
    public ServiceSet Services { get; } = new();

    /// <summary>Stops this replica. For the default space, that stops the node.</summary>
    public NodeFault Fault { get; }

    public NodeId Name => Settings.Name;

    public NodeSettings Settings => Setup.Settings;

    public LogScope Scope => Setup.Scope;

    public ActorSystem System => Node.System;

    public TimeProvider Time => Node.Time;

    /// <summary>The time for waits that repeat for ever, such as long polls. A test's clock does not stop for them.</summary>
    public TimeProvider PollingTime => TimeSetup.Of(System)?.Skipping?.ForPolling ?? Time;

    public bool IsDefault => Scope.Space is null;

    public NodePlatform Platform => Node.Platform;

    /// <summary>Times scrubs, repairs and the sleep of spaces.</summary>
    public TimeProvider UpkeepTime => Platform.UpkeepTime;

    public ReplicaGroup Group { get; }

    public NodeUsers Users { get; }

    public MemberControl Control { get; }

    public LogMaintenance Maintenance { get; }

    public NodeCapacity Capacity => Log.Admission.Capacity;

    /// <summary>The state that the log's actors publish.</summary>
    public NodeView View { get; }

    /// <summary>The addresses of the other members.</summary>
    public PeerDirectory Peers { get; }

    public PeerCalls PeerCalls { get; }

    public FormatGate Formats => Log.Admission.Formats;

    PayloadSlabs IReplica.Slabs => Log.Requests.Slabs;

    public Configuration Members => Group.Members;

    public ulong ClusterId => Group.ClusterId;

    /// <inheritdoc cref="ReplicatedLog.WhenServing"/>
    public Task WhenServing => Log.WhenServing;

    /// <summary>Completes when the actors have stopped, and another process may take the folder.</summary>
    public Task WhenTerminated { get; private set; } = new TaskCompletionSource().Task;

    public ulong MemberId(NodeId member) => Group.MemberId(member);

    /// <summary>Only <see cref="LocalNode.Start"/> calls this.</summary>
    public void Start()
    {
        var release = Background.Add(
            new("the release of buffers", TaskRole.ServingReplica, Maintenance.ReleaseBuffersAsync) { First = NextRun.WhenWoken });
        View.Buffers.ReleaseNeeded += release.Wake;
        var review = Background.Add(
            new("the release of held entries", TaskRole.Replica, Log.Hold.ReviewAsync) { First = NextRun.WhenWoken });
        Log.Hold.Grown += review.Wake;
        Background.Add(BackgroundTask.Every(TimeSpan.FromSeconds(1), "the note of the applied entry", TaskRole.Replica, Log.Mark.Update));
        foreach (var feature in Node.Features)
        {
            feature.Start(this);
        }

        Log.Start();
        WhenTerminated = ReleaseAsync();
        PeerCalls.Open();
        Background.Start(WhenServing);
    }

    /// <summary>Lets a starting feature take over clients' commands that it must complete. It returns null for any other command.</summary>
    public void Intercept(Func<ParsedCommand, CancellationToken, Task<Answer>?> execute) => _interceptors.Add(execute);

    /// <summary>Lets a starting feature keep the folder locked after the actors have stopped, until it has closed its files.</summary>
    public void HoldFolder(Func<Task> whenClosed) => _folderUsers.Add(whenClosed);

    public bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal) =>
        Log.Admission.TryParse(bytes, out command, out refusal);

    /// <summary>Executes a client's command. A feature sends its own commands to <see cref="Log"/>.</summary>
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        Log.Admission.TryParse(command, out var parsed, out var refusal)
            ? ExecuteAsync(parsed, cancellationToken)
            : Task.FromResult(refusal);

    public Task<Answer> ExecuteAsync(ParsedCommand parsed, CancellationToken cancellationToken)
    {
        foreach (var execute in _interceptors)
        {
            if (execute(parsed, cancellationToken) is { } taken)
            {
                return taken;
            }
        }

        return Log.Admission.ExecuteAsync(parsed, cancellationToken);
    }

    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
        Log.ReadAsync(query, level, cancellationToken);

    public Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        Log.CatchUpAsync(level, cancellationToken);

    public Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) => Log.CatchUpAsync(cancellationToken);

    /// <summary>The current status, without waiting for an actor or another member.</summary>
    public NodeStatus Status()
    {
        var withCauses = Users.ShowsCauses;
        var warnings = AllWarnings.All(withCauses);
        return View.Status(System.Scheduler.HighResMonotonicClock) with
        {
            Warnings = warnings.ConvertAll(warning => warning.ShownWith(withCauses).Text),
            DetailedWarnings = warnings.ConvertAll(warning => warning.ShownWith(causes: true).Text),
        };
    }

    public ReplicaWarnings AllWarnings => new(
        Node.Features.Select(feature => new FeatureWarnings(
            IsInStatus: IsDefault || !feature.WarnsForNode,
            withCauses => Concern.Of(feature.Warnings(this, withCauses)).Concat(feature.Concerns(this, withCauses)),
            () => feature.ClusterConcerns(this, Viewer.Unrestricted))),
        () => Concern.Of(View.Status(System.Scheduler.HighResMonotonicClock).Warnings.Concat(Log.Warnings()))
            .Concat(Log.Admission.Capacity.Warnings()),
        Node.Checkup,
        withCauses => Background.Warnings(withCauses),
        () => Users.ShowsCauses);

    /// <summary>The warnings of the features.</summary>
    public IEnumerable<string> Warnings(bool withCauses) =>
        AllWarnings.OfFeatures(withCauses).Select(each => each.ShownWith(withCauses).Text);

    /// <summary>Finds the problems of this replica that raise no error. For one thread at a time.</summary>
    public IEnumerable<string> Check() =>
    [
        .. ClusterClock.Of(System.Scheduler).Warnings(View.Machine.UnixMs),
        .. _stall.Check(),
        .. View.Damage.Problem is { } problem ? [$"{problem}, and is not repaired yet"] : Array.Empty<string>(),
    ];

    private IEnumerable<Metric> DefineMetrics() => new LogMetrics(Settings, View, Log.Requests, Log.Hold, Node.Checkup, System.Scheduler)
        .Define(Metrics.Grpc, Metrics.Http, AllWarnings.Metrics())
        .Concat(Node.Features.SelectMany(feature => feature.Metrics(this)));

    /// <summary>This is not a termination callback, because Akka.NET does not wait for those.</summary>
    private async Task ReleaseAsync()
    {
        using (Setup.Claim)
        using (Setup.Snapshots.Stores)
        {
            await Platform.Disk.RunAsync(async () =>
            {
                await Scope.WhenStopped;
                Log.Mark.Update();
                Log.Mark.Close();
            });
            await Background.WhenFilesRestAsync(UpkeepTime);
            await Task.WhenAll(_folderUsers.Select(whenClosed => whenClosed()));
        }
    }
}
