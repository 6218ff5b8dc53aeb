using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Peers;
using ActorCluster.Replication;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster;

/// <summary>One space's log, store and features on one node. The default space is a replica like any other. Thread-safe.</summary>
internal sealed class Replica : IReplica
{
    private const int StaysAsideMs = 60_000;

    private readonly ulong _clusterIdFromNames;
    private readonly ApplyStall _stall;
    private readonly List<Func<ParsedCommand, CancellationToken, Task<Answer>?>> _interceptors = [];
    private readonly List<Func<Task>> _folderUsers = [];
    private long _asideUntilMs;

    /// <summary>Only <see cref="LocalNode.Start"/> calls this.</summary>
    public Replica(LocalNode node, ReplicaSetup setup)
    {
        Node = node;
        Setup = setup;
        _clusterIdFromNames = StableId.Of([Settings.ClusterName, .. Settings.Members.Select(member => member.Name.Name)]);
        Fault = new NodeFault(Scope);
        Background = new BackgroundRunner(Scope);
        PeerCalls = new PeerCalls(this);
        Log = new ReplicatedLog(this);
        Metrics = new NodeMetrics(this);
        Scope.OnStop(Metrics.Dispose);
        _stall = new ApplyStall(View, () => (IsDefault ? node.StepAsideAsync() : StepAsideAsync()).Observe("stepping aside", Scope.Log));
    }

    public LocalNode Node { get; }

    public ReplicaSetup Setup { get; }

    public ReplicatedLog Log { get; }

    public BackgroundRunner Background { get; }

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
    public TimeProvider PollingTime => (TimeSetup.Find(System) as Client.SkippingTime)?.ForPolling ?? Time;

    public bool IsDefault => Scope.Space is null;

    /// <summary>A simulated node has no folder, remoting or gossip.</summary>
    public bool IsSimulated => Setup.Claim is null;

    /// <summary>The state that the log's actors publish.</summary>
    public NodeView View => Log.View;

    /// <summary>The addresses of the other members.</summary>
    public PeerDirectory Peers => Log.Peers;

    public PeerCalls PeerCalls { get; }

    public FormatGate Formats => Log.Admission.Formats;

    PayloadSlabs IReplica.Slabs => Log.Requests.Slabs;

    /// <summary>The members in the latest configuration of the log; empty until the log is read.</summary>
    public Configuration Members => View.Member.Configuration;

    /// <summary>The ID from the journal. Until there is one, a stable hash of the cluster's name and its members' names.</summary>
    public ulong ClusterId => View.ClusterId is not 0 and var recorded ? recorded : _clusterIdFromNames;

    /// <summary>Completes once a linearizable read is confirmed. Faults if the replica stops first.</summary>
    public Task WhenServing { get; private set; } = new TaskCompletionSource().Task;

    /// <summary>Completes when the actors have stopped, and another process may take the folder.</summary>
    public Task WhenTerminated { get; private set; } = new TaskCompletionSource().Task;

    /// <summary>Whether this replica has just stepped aside. It is then about to stop, or cannot keep up, and should not lead.</summary>
    public bool IsAside => Environment.TickCount64 < Volatile.Read(ref _asideUntilMs);

    /// <summary>False while the log of a node that has just started may hold changes of users that it has not applied.</summary>
    public bool KnowsUsers =>
        Node.Default.WhenServing.IsCompletedSuccessfully || View.Auth.WhenRecovered is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Whether causes of failures are shown without a login.</summary>
    public bool ShowsCauses => !View.Auth.Current.State.IsEnabled && KnowsUsers;

    /// <summary>A member's ID in etcd's API. If the configuration lacks the member, the ID of an initial member of that name.</summary>
    public ulong MemberId(NodeId member) => Members.Find(member)?.Id ?? MemberInfo.FounderId(member);

    /// <summary>Only <see cref="LocalNode.Start"/> calls this.</summary>
    public void Start()
    {
        foreach (var feature in Node.Features)
        {
            feature.Start(this);
        }

        Log.Start();
        WhenTerminated = Setup.Claim is { } claim ? ReleaseAsync(claim) : Scope.WhenStopped;
        WhenServing = Log.WaitUntilServingAsync();
        PeerCalls.Open();
        Background.Start(WhenServing);
    }

    /// <summary>Lets a starting feature take over clients' commands that it must complete. It returns null for any other command.</summary>
    public void Intercept(Func<ParsedCommand, CancellationToken, Task<Answer>?> execute) => _interceptors.Add(execute);

    /// <summary>Lets a starting feature keep the folder locked after the actors have stopped, until it has closed its files.</summary>
    public void HoldFolder(Func<Task> whenClosed) => _folderUsers.Add(whenClosed);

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

    /// <summary>Completes when <see cref="View"/> shows everything that a read at this level would see.</summary>
    public Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        Log.Requests.ReadAsync(new ReadRequest(null, level), cancellationToken);

    /// <summary>Catches up with the leader. A replica that has lost its leader catches up only with its local state.</summary>
    public Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) => CatchUpAsync(
        View.Member.Leader is null && WhenServing.IsCompleted ? Consistency.Local : Consistency.Linearizable, cancellationToken);

    /// <summary>Transfers leadership if this replica is the leader and there is another voter.</summary>
    public async Task StepAsideAsync()
    {
        Volatile.Write(ref _asideUntilMs, Environment.TickCount64 + StaysAsideMs);
        if (View.Member.Leader == Name && Members.Voters.Count > 1)
        {
            await Log.TransferLeadershipAsync(null);
        }
    }

    /// <summary>The current status, without waiting for an actor or another member.</summary>
    public NodeStatus Status()
    {
        var status = View.Status(System.Scheduler.HighResMonotonicClock);
        var withCauses = ShowsCauses;
        var ofNode = withCauses ? Node.Checkup.Last.Warnings : Node.Checkup.Last.PublicWarnings;
        var ofLog = status.Warnings.Concat(Log.Admission.Capacity.Warnings());
        return status with { Warnings = [.. ofLog, .. ofNode, .. Warnings(withCauses), .. Background.Warnings(withCauses)] };
    }

    /// <summary>The warnings of the features.</summary>
    public IEnumerable<string> Warnings(bool withCauses) => Node.Features.SelectMany(feature => feature.Warnings(this, withCauses));

    /// <summary>Finds the problems of this replica that raise no error. For one thread at a time.</summary>
    public IEnumerable<string> Check() =>
    [
        .. ClusterClock.Of(System.Scheduler).Warnings(View.Machine.UnixMs),
        .. _stall.Check(),
        .. View.Damage.Problem is { } problem ? [$"{problem}, and is not repaired yet"] : Array.Empty<string>(),
    ];

    /// <summary>This is not a termination callback, because Akka.NET does not wait for those.</summary>
    private async Task ReleaseAsync(IDisposable claim)
    {
        using (claim)
        using (Setup.Snapshots.Stores)
        {
            await Log.Mark!.RunAsync(Scope.WhenStopped);
            await Background.WhenFilesRestAsync();
            await Task.WhenAll(_folderUsers.Select(whenClosed => whenClosed()));
        }
    }
}
