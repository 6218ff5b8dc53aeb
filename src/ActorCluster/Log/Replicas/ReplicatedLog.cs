using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Journal.Segments;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>A node's replica of one Raft log: admission, pending requests, the member's actors and their state. Thread-safe.</summary>
internal sealed class ReplicatedLog : IReplica
{
    private readonly ReplicaSetup _setup;
    private readonly NodeFault _fault;
    private readonly JournalRepair _repair;
    private readonly MemberParts _parts;
    private readonly TaskCompletionSource<Task> _firstRead = new();
    private volatile string? _bootstrapObstacle;

    /// <summary>Accepts requests at once. They wait until <see cref="Start"/>.</summary>
    public ReplicatedLog(Replica replica)
    {
        _setup = replica.Setup;
        _fault = replica.Fault;
        var settings = replica.Settings;
        var scope = replica.Scope;
        var platform = replica.Platform;
        View = replica.View;
        WhenServing = _firstRead.Task.Unwrap();
        Actors = new(scope);
        Requests = new InFlightRequests(settings, View, scope.System.Scheduler, platform.Wake)
        {
            Rate = _setup.RateLimit is { } limit ? new(limit, entry => CountsTowardsRate(replica.Node.Operations, entry)) : null,
        };
        scope.OnStop(() => Requests.Close(Failures.Stopped()));
        Disk = new(View, () => platform.Disk.SpaceOf(settings.DataDirectory), platform.UpkeepTime)
        {
            BytesInFlight = Requests.BytesInFlight,
        };
        Losses = new(settings.DataDirectory, _fault, scope.Log);
        Admission = AdmissionOf(replica);
        _repair = new JournalRepair(settings, replica.PeerCalls, Actors, _fault, Losses, scope, platform.UpkeepTime);
        replica.PeerCalls.Answer(JournalRepair.Entries, (wanted, _) => _repair.OfferAsync(wanted));
        Hold = new(settings.Raft, View, replica.PeerCalls, Actors, Disk, scope.System.Scheduler);
        replica.PeerCalls.Answer(JournalHold.Question, _ => Hold.OwnNeed());
        Committed = new CommittedEntries(scope.System, Actors, Hold, settings.Requests.Timeout);
        _parts = PartsOf(replica);
    }

    public NodeId Name => View.Name;

    public NodeView View { get; }

    public LogActors Actors { get; }

    public InFlightRequests Requests { get; }

    public LogAdmission Admission { get; }

    PayloadSlabs IReplica.Slabs => Requests.Slabs;

    public AppliedMark Mark => _parts.Mark;

    public LostWrites Losses { get; }

    public DiskReserve Disk { get; }

    public JournalHold Hold { get; }

    public ICommittedEntries Committed { get; }

    public ISnapshotFolder Snapshots => _setup.Snapshots;

    /// <summary>Completes once a linearizable read is confirmed. Faults if the replica stops first.</summary>
    public Task WhenServing { get; }

    /// <summary>Starts the actors. Subscribe to their notifications first.</summary>
    public void Start()
    {
        Actors.Start(_parts);
        _firstRead.SetResult(WaitUntilServingAsync());
    }

    public IEnumerable<string> Warnings() =>
    [
        .. new[] { _bootstrapObstacle, Losses.Warning, _repair.Damage }.OfType<string>(),
        .. _setup.StartWarnings,
    ];

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        Admission.TryParse(command, out var parsed, out var refusal)
            ? Admission.ExecuteAsync(parsed, cancellationToken)
            : Task.FromResult(refusal);

    public Task<Answer> ContinueAsync(ReadOnlyMemory<byte> command, bool obeysKeyQuota, CancellationToken cancellation)
    {
        if (!Admission.TryParse(command, out var parsed, out var refusal))
        {
            return Task.FromResult(refusal);
        }

        parsed.ExemptFromThrottling();
        var ofKeys = obeysKeyQuota ? parsed.FindLimits() & Limits.Keys : Limits.None;
        return Admission.Capacity.ExecuteAsync(parsed, OperationCost.ContinuesWork.LimitsFor(command.Length) | ofKeys, cancellation);
    }

    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) => level.Error is { } error
        ? Task.FromException<ReadAnswer>(new ArgumentException(error, nameof(level)))
        : Requests.ReadAsync(new ReadRequest(query, level), cancellationToken);

    public Task<ReadAnswer> CatchUpAsync(ReadDemand level, CancellationToken cancellationToken) =>
        Requests.ReadAsync(new ReadRequest(null, level), cancellationToken);

    public Task<ReadAnswer> CatchUpAsync(CancellationToken cancellationToken) => CatchUpAsync(
        View.Member.Leader is null && WhenServing.IsCompleted ? Consistency.Local : Consistency.Linearizable, cancellationToken);

    public async Task WaitUntilServingAsync()
    {
        while (true)
        {
            try
            {
                await CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
                return;
            }
            catch (ReadUnavailableException) when (!_setup.Scope.WhenStopped.IsCompleted && _fault.Failure is null)
            {
                // No majority yet: the other members may still be starting. The next read waits for one again.
            }
            catch (ReadUnavailableException) when (_fault.Failure is { } failure)
            {
                throw new ReadUnavailableException($"{Name} stopped before it served: {failure.What}");
            }
        }
    }

    /// <summary>The entries that a starting replica replays are old.</summary>
    private bool CountsTowardsRate(OperationCatalog operations, ReadOnlyMemory<byte> entry) =>
        WhenServing.IsCompleted && ParsedCommand.TryParse(operations, entry, out var command, out _) && command.IsThrottled;

    private LogAdmission AdmissionOf(Replica replica)
    {
        var node = replica.Node;
        var formats = new FormatGate(
            replica.PeerCalls,
            () => View.Counts?.AgreedFormat ?? 0,
            () => CatchUpAsync(Consistency.Linearizable, CancellationToken.None),
            SubmitAsync)
        {
            Cluster = replica.IsDefault ? null : node.Default.Formats,
            IsNewCluster = () => replica.IsDefault && View.HasFoundedEmptyLog,
            Audit = replica.IsDefault ? new(replica.Audit, replica.Scope.Log) : null,
        };
        var room = new StorageLimits(
            Disk,
            () => node.Checkup.Heap?.Problem,
            _setup.QuotaBytes is { } quota ? new(View.SpaceName!, quota, View, Requests.BytesInFlight) : null,
            new(replica.Settings.Keys.QuotaBytes, Snapshots.LoadsToHeap ? Settings.HeapLimit.Bytes : null));
        PauseGate? pauses = replica.IsDefault ? null : new(replica.Pause, node.Default.Log, formats, Requests, node.Time);
        return new(replica.Settings, View, node.Operations, Requests, formats, room, replica.Audit)
        {
            Fence = node.Fence,
            Pauses = pauses,
            Revisions = new(this, View, formats, pauses, Losses, raise => SubmitAsync([raise])),
        };

        Task<Answer> SubmitAsync(Machine.Wire.Operation[] operations) =>
            Requests.ExecuteAsync(CommandBytes.Of(node.Time.GetUtcNow(), operations), CancellationToken.None, isStrict: true);
    }

    private MemberParts PartsOf(Replica replica)
    {
        var (settings, scope, peers, snapshots, _) = _setup;
        var platform = replica.Platform;
        var disk = platform.Disk;
        var besideLog = replica.Node.Features.OfType<IDataBesideLog>().ToList();
        var stopping = new CancellationTokenSource();
        scope.OnStop(stopping.Cancel);
        var bootstrap = new BootstrapParts(settings, _fault, peers.Resolve, _setup.Lookup, stopping.Token)
        {
            Snapshots = snapshots,
            ShowObstacle = text => _bootstrapObstacle = text,
            RestoreSideData = (records, founders) => besideLog.ForEach(feature => feature.Restore(replica, records, founders)),
            Restored = replica.IsDefault ? RecordRestore : null,
        };
        var start = ProcessStart.Draw(platform.Random);
        EntryFiles? entries = SegmentLogs.Of(scope.System) is { } logs
            ? new(logs, settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId)
            : null;
        snapshots.Entries = entries;
        return new(settings, View, _fault, Requests, platform.Random, Journal, StateMachine, snapshots, peers.Resolve, peers.Watcher)
        {
            Peers = replica.Peers,
            FreeBytes = () => Disk.FreeBytes,
            Lookup = _setup.Lookup is { } lookup ? asked => lookup(asked, stopping.Token) : null,
            RepairJournal = (damaged, journal) => _repair.RunAsync(damaged, journal, stopping.Token).Observe("a repair", scope.Log),
            Losses = Losses,
            Mark = new AppliedMark(settings.DataDirectory, disk.OpenNote, View, scope.System.Log),
            Limits = new(platform.MaxBacklogBytes, members => besideLog.TrueForAll(feature => feature.MayAddVoter(replica, members))),
            PutSnapshotsAside = newest => disk.PutSnapshotsAside(settings, newest),
        };

        void RecordRestore(string checksum) =>
            replica.Audit.Add(replica.Audit.Create(AuditCaller.Offline, new("backup.restore", checksum), AuditOutcome.Succeeded));

        Props Bootstrap(Guid dataId, IActorRef member) => ActorProps.Of(() => new BootstrapActor(bootstrap, dataId, member));

        Props Journal(bool isReread) => ActorProps.Of(() =>
            new JournalActor(Bootstrap, start, settings, _fault, isReread, View.Writes) { Files = entries, Hold = Hold });

        Props StateMachine(IActorRef files) => ActorProps.Of(() =>
            new StateMachineActor(replica.Node.Operations, View, Requests, _fault, settings.Snapshot, files, this, disk.ReadersOf)
            {
                AcceptsLostWrites = settings.Repair.AcceptsLostWrites,
            });
    }
}
