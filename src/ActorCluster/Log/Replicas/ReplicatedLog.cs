using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Journal;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using ActorCluster.Upkeep;
using Akka.Actor;

namespace ActorCluster;

/// <summary>A node's replica of one Raft log: admission, pending requests, the member's actors and their state. Thread-safe.</summary>
internal sealed class ReplicatedLog : IReplica
{
    private const int SnapshotPollMs = 100;

    private readonly Replica _replica;
    private readonly MemberParts _parts;
    private IActorRef _member = ActorRefs.Nobody;

    /// <summary>Accepts requests at once. They wait until <see cref="Start"/>.</summary>
    public ReplicatedLog(Replica replica)
    {
        _replica = replica;
        var (settings, scope, peers, random, snapshots) = replica.Setup;
        var fault = replica.Fault;
        var lookup = replica.Setup.Lookup;
        View = new NodeView(settings.Name)
        {
            SpaceName = scope.Space,
            KeyCacheBytes = settings.Store.HeapBytes,
            Auth = replica.IsDefault ? new() : new((replica.Node.Default.View.Auth, scope.Space!)),
            Damage = new() { IsRepairable = settings.Repair.IsAutomatic },
        };
        Requests = new InFlightRequests(settings, View, System.Scheduler, replica.Setup.Wake);
        Disk = replica.IsSimulated
            ? null
            : new(View, () => DiskSpace.Of(settings.DataDirectory)) { BytesInFlight = Requests.BytesInFlight };
        Admission = new LogAdmission(replica, View, Requests, Disk);
        scope.OnStop(() => Requests.Close(Failures.Stopped()));
        var stopping = new CancellationTokenSource();
        scope.OnStop(stopping.Cancel);
        var bootstrap = new BootstrapParts(settings, fault, peers.Resolve, lookup, stopping.Token)
        {
            ShowObstacle = text => View.BootstrapObstacle = text,
            RestoreSideData = RestoreSideData,
        };
        var start = ProcessStart.Draw(random);
        var repair = new JournalRepair(replica);
        EntryFiles? entries = SegmentLogs.Of(System) is { } logs
            ? new(logs, settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId)
            : null;
        snapshots.Entries = entries;
        _parts = new MemberParts(
            settings,
            View,
            fault,
            Requests,
            random,
            isReread => ActorProps.Of(() => new JournalActor(Bootstrap, start, settings, fault, isReread, View.Writes) { Files = entries }),
            files => ActorProps.Of(() => new StateMachineActor(replica.Node.Operations, View, Requests, fault, settings.Snapshot, files)),
            snapshots,
            peers.Resolve,
            peers.Watcher)
        {
            Peers = new(settings, peers.Resolve) { Courier = peers.Courier },
            Lookup = lookup is null ? null : asked => lookup(asked, stopping.Token),
            RepairJournal = (damaged, journal) => repair.RunAsync(damaged, journal, stopping.Token).Observe("a repair", scope.Log),
            Mark = replica.IsSimulated ? null : new AppliedMark(settings.DataDirectory, View, System.Log),
        };

        Props Bootstrap(Guid dataId, IActorRef member) => ActorProps.Of(() => new BootstrapActor(bootstrap, dataId, member));
    }

    public NodeId Name => _replica.Name;

    public NodeView View { get; }

    public InFlightRequests Requests { get; }

    public LogAdmission Admission { get; }

    PayloadSlabs IReplica.Slabs => Requests.Slabs;

    public PeerDirectory Peers => _parts.Peers;

    public AppliedMark? Mark => _parts.Mark;

    /// <summary>Null for a simulated node.</summary>
    public DiskReserve? Disk { get; }

    public ISnapshotFolder Snapshots => _replica.Setup.Snapshots;

    public ActorSelection StateMachine => System.ActorSelection(_member.Path / "machine");

    public ActorSelection SnapshotActor => System.ActorSelection(_member.Path / "snapshots");

    public ActorSelection Role => System.ActorSelection(_member.Path / "role");

    public SpareState Spare { get; } = new();

    /// <summary>Whether the files were checked since this replica's start.</summary>
    public bool HasScrubbed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Times the repairs. Only a simulation replaces it: a test's clock must not start scrubs.</summary>
    public TimeProvider Time => _replica.IsSimulated ? _replica.Time : TimeProvider.System;

    public long NowMs => (long)Time.GetElapsedTime(0).TotalMilliseconds;

    private ActorSystem System => _replica.System;

    /// <summary>Starts the actors. Subscribe to their notifications first.</summary>
    public void Start()
    {
        View.Replica = this;
        _member = _replica.Scope.ActorOf(ActorProps.Of(() => new MemberActor(_parts)).WithDispatcher(BlockingThreads.Dispatcher), "raft");
    }

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        Admission.TryParse(command, out var parsed, out var refusal)
            ? Admission.ExecuteAsync(parsed, cancellationToken)
            : Task.FromResult(refusal);

    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) => level.Error is { } error
        ? Task.FromException<ReadAnswer>(new ArgumentException(error, nameof(level)))
        : Requests.ReadAsync(new ReadRequest(query, level), cancellationToken);

    public Task DelayAsync(int milliseconds, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time, cancellationToken);

    /// <inheritdoc cref="StateControl.Pause"/>
    public async Task<LogIndex> PauseAsync(CancellationToken cancellationToken)
    {
        var pause = new StateControl.Pause();
        StateMachine.Tell(pause);

        // WaitAsync would pass through the thread pool, which seeded runs cannot order.
        using var cancelled = cancellationToken.Register(() => pause.Taken.TrySetCanceled(cancellationToken));
        return await pause.Taken.Task;
    }

    /// <summary>Begins to transfer leadership, without waiting for the outcome.</summary>
    public void RequestTransfer() => _member.Tell(new TransferRequest(null), ActorRefs.NoSender);

    /// <inheritdoc cref="StateControl.Snapshot"/>
    public void RequestSnapshot(LogIndex through, long? rewriteBytes = null) =>
        StateMachine.Tell(new StateControl.Snapshot(through, rewriteBytes));

    /// <summary>Writes a snapshot now, after an entry that changes nothing. False without a majority, or if the disk fails.</summary>
    public async Task<bool> SnapshotAsync(long? rewriteBytes = null, bool dropsTail = false)
    {
        var nothing = CommandBytes.Of(System.Scheduler.Now, new Machine.Wire.Operation { Txn = new() });
        if (await Requests.ExecuteAsync(nothing, CancellationToken.None, isStrict: true) is not { Failure: null, Index: var index })
        {
            return false;
        }

        (View.DropsTail, View.HasSnapshotFailed) = (dropsTail, false);
        while (View.Member.Snapshot.Value < index && View is { HasSnapshotFailed: false, Damage.Fatal: null }
            && !_replica.Scope.WhenStopped.IsCompleted)
        {
            RequestSnapshot(new(index), rewriteBytes);
            await DelayAsync(SnapshotPollMs, CancellationToken.None);
        }

        // The snapshot actor deletes the replaced files before it replies.
        await SnapshotActor.Ask(new Identify(index), _replica.IsSimulated ? null : _replica.Settings.Requests.Timeout);
        View.DropsTail = false;
        return View.Member.Snapshot.Value >= index;
    }

    /// <inheritdoc cref="PurgeJournal"/>
    public Task<bool> PurgeJournalAsync(LogIndex through, TimeSpan timeout) =>
        System.ActorSelection($"{_member.Path}/journal*").Ask<bool>(new PurgeJournal(through), timeout);

    public async Task<TransferAnswer> TransferLeadershipAsync(NodeId? to)
    {
        var request = new TransferRequest(to);
        _member.Tell(request, ActorRefs.NoSender);
        var answered = AnswerAsync();
        return await Task.WhenAny(answered, _replica.Scope.WhenStopped) == answered
            ? await answered
            : new TransferAnswer(TransferOutcome.NotTaken, null, View.Member.Term);

        // WhenAny would follow the request's own task on the thread pool, and so leave the context of a seeded run.
        async Task<TransferAnswer> AnswerAsync() => await request.Task;
    }

    public Task<MembershipAnswer> ChangeAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        var request = new ChangeRequest(change);
        Requests.Watch(request);
        _member.Tell(request, ActorRefs.NoSender);
        return cancellationToken.CanBeCanceled ? request.Task.WaitAsync(cancellationToken) : request.Task;
    }

    public async Task WaitUntilServingAsync()
    {
        while (true)
        {
            try
            {
                await _replica.CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
                return;
            }
            catch (ReadUnavailableException) when (!_replica.Scope.WhenStopped.IsCompleted && _replica.Fault.Failure is null)
            {
                // No majority yet: the other members may still be starting. The next read waits for one again.
            }
            catch (ReadUnavailableException) when (_replica.Fault.Failure is { } failure)
            {
                throw new ReadUnavailableException($"{Name} stopped before it served: {failure.What}");
            }
        }
    }

    private void RestoreSideData(IEnumerable<SideRecord> records, Configuration founders)
    {
        foreach (var feature in _replica.Node.Features.OfType<IDataBesideLog>())
        {
            feature.Restore(_replica, records, founders);
        }
    }
}
