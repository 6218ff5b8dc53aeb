using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Keys.Portable;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <summary>
/// The replicated state: the result of applying the committed entries, in order, to an empty state. Deterministic. Not thread-safe; the
/// values that it returns never change. Invariants:
/// <list type="number">
/// <item>Entries are applied in order, without gaps.</item>
/// <item>A rejected command changes nothing but <see cref="Applied"/> and the clock.</item>
/// <item>Only <see cref="ResetTime"/> sets the clock back.</item>
/// <item>A command makes at most one revision.</item>
/// </list>
/// </summary>
internal sealed partial class ReplicatedState
{
    /// <summary>Far more than an alarm's size, because each change copies the list.</summary>
    internal const int AlarmBytes = 16 << 10;

    private readonly KvStore _kv;
    private readonly EventStore _events;
    private readonly SagaStore _sagas;
    private readonly ActorState _actors;
    private AuthState _auth = AuthState.Empty;

    /// <summary>The topics that the entry being applied has changed.</summary>
    private List<TopicInfo>? _topics;

    /// <summary>That of the command being applied.</summary>
    private Func<ReadOnlyMemory<byte>, IReadOnlyList<Operation>>? _readCommit;

    /// <summary>Creates the empty state, with no entry applied.</summary>
    public ReplicatedState()
        : this(new MemoryStore())
    {
    }

    /// <summary>Creates the empty state on an empty store.</summary>
    internal ReplicatedState(IStore store)
    {
        _kv = new KvStore(store);
        _events = new EventStore(store);
        _sagas = new SagaStore(store);
        _actors = new ActorState(store);
        Counts = new StateCounts(_kv, _events, _sagas, _actors);
        Context = CreateContext(store);
    }

    /// <summary>Creates a state from the parts that a <see cref="StateLoader"/> has read.</summary>
    internal ReplicatedState(IStore store, StateHead head, KvStore kv, EventStore events, SagaStore sagas, ActorState? actors = null)
    {
        (_kv, _events, _sagas) = (kv, events, sagas);
        _actors = actors ?? new ActorState(store);
        Counts = new StateCounts(kv, events, sagas, _actors);
        Context = CreateContext(store);
        (Applied, Configuration, NowUnixMs) = (head.Applied, head.Configuration, head.NowUnixMs);
        events.Projections.SetMembers(Configuration);
        EventTimes.Restore(events, store);
        TopicLinks.Restore(events, store);
        TopicPartitions.Restore(events, store);
        Weigh();
    }

    internal RuleContext Context { get; }

    /// <summary>The last entry applied.</summary>
    public EntryId Applied { get => Context.Entry; private set => Context.Entry = value; }

    /// <summary>The last configuration applied; <see cref="Configuration.None"/> before the first.</summary>
    public Configuration Configuration { get; private set; } = Configuration.None;

    /// <summary>The key-value store's newest revision.</summary>
    public Revision Revision => _kv.Revision;

    /// <summary>The key-value store, for reading. Only <see cref="Apply(EntryId, Command)"/> may change it.</summary>
    public KvStore Keys => _kv;

    /// <summary>Users and roles.</summary>
    public AuthState Auth
    {
        get => _auth;
        internal set
        {
            _auth = value;
            Context.Heap.Set(HeapKind.UsersAndRoles, AuthWeights.Of(value));
        }
    }

    /// <summary>Counts that other threads may read.</summary>
    public StateCounts Counts { get; }

    /// <summary>The clock: the latest time stamped on any command applied, in milliseconds since 1970 (UTC).</summary>
    public long NowUnixMs { get => Context.NowUnixMs; private set => Context.NowUnixMs = value; }

    /// <summary>Whether a saga exists, and is running or compensating.</summary>
    public bool IsSagaUnderWay(string id) => _sagas.IsUnderWay(id);

    /// <summary>Applies a no-op entry, which a leader appends at the start of its term.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public void ApplyNothing(EntryId id)
    {
        if (id.Index != Applied.Index.Next || id.Term < Applied.Term)
        {
            throw new InvalidOperationException($"invariant 1 of the state machine: entry {id} cannot follow {Applied}");
        }

        Applied = id;
    }

    /// <summary>Applies a configuration entry.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public void ApplyConfiguration(EntryId id, Configuration configuration)
    {
        ApplyNothing(id);
        Configuration = configuration;
        _events.Projections.SetMembers(configuration);
        _events.RetainProjected(_events.Projections.Reports, NowUnixMs);
    }

    /// <summary>
    /// Starts writing a snapshot of the current state. Entries may be applied meanwhile; the state keeps any data that it would otherwise
    /// discard until the cursor is disposed.
    /// </summary>
    public StateCursor BeginSnapshot() => BeginSnapshot(StateFormat.BlockSize);

    /// <summary>The archive of events on disk.</summary>
    public EventArchive EventArchive => _events.Archive;

    /// <summary>As <see cref="BeginSnapshot()"/>, but the stream refers to the archive's files instead of copying their events.</summary>
    public StateCursor BeginSnapshotBeside(IReadOnlyList<IEventFile> eventFiles) => BeginSnapshot(StateFormat.BlockSize, eventFiles);

    /// <summary>As <see cref="BeginSnapshot()"/>, but batches stay as they are stored.</summary>
    /// <param name="compress">Serves to estimate the disk space of the restored index.</param>
    /// <param name="detach">If set, it takes the batches, and the stream only names them.</param>
    /// <param name="ancestry">The <see cref="Ancestry"/> to record, unless the state has one.</param>
    internal StateCursor BeginBackup(CompressedLength compress, Action<DetachedBatch>? detach = null, ulong? ancestry = null)
    {
        var cursor = BeginSnapshot(
            StateFormat.BlockSize, indexSize: _events.Earlier.CopiesWholeStore ? null : new(compress), ancestry: ancestry);
        cursor.Events!.Copier = detach is null
            ? (block, _, chunk) => ChunkRecords.WriteStored(block, chunk)
            : (block, topic, chunk) => ChunkRecords.WriteDetached(block, topic, chunk, detach);
        return cursor;
    }

    /// <summary>Whether the last entry may have been applied before, with events that are lost now.</summary>
    internal bool IsReplayingOverLoss => Applied.Index.Value <= EventArchive.Losses.ReplaysThrough && EventArchive.Losses.HasMetDamage;

    /// <summary>Whether all members can take single rows from a snapshot.</summary>
    internal bool MayOfferRows => !_events.Earlier.CopiesWholeStore;

    /// <summary>The size of the caches of keys, events and sagas.</summary>
    internal long CacheBytes => _kv.CacheBytes + _sagas.Table.CacheBytes + _events.Archive.CacheBytes;

    internal void DropCaches()
    {
        _kv.DropCaches();
        _sagas.Table.DropCache();
        _events.Archive.DropCache();
    }

    /// <summary>Ends a batch of entries: a checkpoint of the store may follow.</summary>
    internal void Commit() => Context.Store.Commit(Applied.Index.Value);

    /// <param name="blockSize">The size at which a block ends.</param>
    /// <param name="eventFiles">The files that the stream refers to; null if it copies their events.</param>
    /// <param name="isCheckpoint">Whether the stream leaves out the store's rows, because it is loaded over a copy of the store.</param>
    /// <param name="indexSize">If set, the index of streams is measured, and written as <see cref="IndexRecords"/>.</param>
    /// <param name="ancestry">See <see cref="BeginBackup"/>.</param>
    internal StateCursor BeginSnapshot(
        int blockSize, IReadOnlyList<IEventFile>? eventFiles = null, bool isCheckpoint = false, DiskEstimate? indexSize = null,
        ulong? ancestry = null)
    {
        (Table, byte[])? added = ancestry is { } id && Counts.Ancestry is null ? (Ancestry.Rows, Ancestry.RowOf(id)) : null;
        var omitsCopies = indexSize is not null;
        Table? omitted = omitsCopies ? EventTables.Entries : null;
        long? lastErasure = eventFiles is [_, ..] ? Erasures.LastIndex(Context.Store) : null;
        var traces = new TraceRecords();

        // This cursor comes first because it opens files. If that fails, no other cursor is left open.
        var eventCursor = _events.BeginSnapshot(traces, eventFiles, isCheckpoint);
        var keyCursor = _kv.BeginSnapshot(isCheckpoint);
        return new(
            new StateHead(Applied, NowUnixMs, Configuration, _kv.Revision, _kv.CompactedRevision),
            blockSize,
            traces,
            (StateFormat.Block.Keys, keyCursor),
            (StateFormat.Block.Events, eventCursor),
            (StateFormat.Block.Sagas, _sagas.BeginSnapshot(traces, isCheckpoint)),
            (StateFormat.Block.Leases, new LeaseCursor(_kv, isCheckpoint)),
            (StateFormat.Block.Auth, new AuthCursor(Auth)),
            (StateFormat.Block.Actors, _actors.BeginSnapshot(isCheckpoint)),
            (StateFormat.Block.Format, new FormatCursor(_events.Format)),
            (StateFormat.Block.Rows, isCheckpoint ? null : new PortableRows(Context.Store, omitted, added)),
            (StateFormat.Block.Index, omitsCopies ? new IndexRecords(Context.Store, eventCursor) { Estimate = indexSize } : null))
        {
            ChangeOrder = keyCursor?.Order,
            Events = eventCursor,
            LastErasure = lastErasure,
            IndexSize = indexSize,
        };
    }

    /// <summary>Applies a command: all of its operations, or none.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public ApplyResult Apply(EntryId id, Command command)
    {
        ApplyNothing(id);
        NowUnixMs = Math.Max(NowUnixMs, command.AtUnixMs);
        _readCommit = command.ReadCommit;
        if (IsReplayingOverLoss)
        {
            ReplayedDeliveries.Restore(_events, command.Operations, NowUnixMs);
        }

        var (prepared, rejection) = Prepare(command.Operations);
        return rejection is null
            ? Seal(ApplyPrepared(prepared, CommitRecorder.For(Context, prepared)))
            : new ApplyResult([], rejection, Changes.None);
    }

    /// <summary>Applies a command in the same way, but leaves keys out of its results once they would take too much memory.</summary>
    /// <param name="id">The entry.</param>
    /// <param name="command">The entry's command.</param>
    /// <param name="maxAnswerBytes">
    /// The approximate memory limit for the keys in the results until they are sent; 0 if no client waits for the results.
    /// </param>
    /// <param name="isWhole">False if the results may lack keys.</param>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public ApplyResult Apply(EntryId id, Command command, long maxAnswerBytes, out bool isWhole)
    {
        _kv.AnswerRoom.Reset(maxAnswerBytes);
        var result = Apply(id, command);
        isWhole = !_kv.AnswerRoom.IsExceeded;
        _kv.AnswerRoom.Reset();
        return result;
    }

    private RuleContext CreateContext(IStore store)
    {
        var context = new RuleContext(store) { Earlier = _events.Earlier, Heap = _events.Heap };
        context.Add(_kv);
        context.Add(_events);
        context.Add(_sagas);
        context.Add(_actors);
        context.Add<INestedCommands>(new NestedCommands(this));
        _kv.Lost = Core.Keys.LostRevisions.Read(store);
        Counts.Context = context;
        Counts.Ancestry = Ancestry.In(store);
        Counts.Schedules = context.Open<Schedules.ScheduleTable>().Totals;
        Counts.Pauses = context.Open<Spaces.PauseTable>();
        Counts.KafkaGroups = context.Open<Kafka.GroupTable>().Names;
        return context;
    }

    private void Weigh()
    {
        _events.Weigh();
        Context.Heap.Set(HeapKind.Alarms, _kv.Alarms.Count * (long)AlarmBytes);
        Context.Heap.Set(HeapKind.ActorStores, _actors.HeapBytes);
        HeapTable[] tables =
        [
            Kafka.GroupTable.Groups, Kafka.GroupTable.Members, Subscriptions.SubscriptionTable.Rows, Spaces.ForwardTable.Rules,
            Workflows.Dispatch.Dispatcher.WorkerRows, TransactionTable.Partitions,
        ];
        Array.ForEach(tables, table => table.Load(Context));
    }

    private OperationResult[] ApplyPrepared(Operation[] prepared, CommitRecorder? recorder)
    {
        var results = new OperationResult[prepared.Length];
        for (var i = 0; i < results.Length; i++)
        {
            switch (prepared[i])
            {
                case AuthOperation auth:
                    var before = AuthWeights.Of(_auth, auth);
                    _auth = AuthRules.Apply(_auth, auth);
                    Context.Heap.Add(HeapKind.UsersAndRoles, AuthWeights.Of(_auth, auth) - before);
                    results[i] = new AuthChanged(Auth.Revision);
                    break;
                case KvOperation keys:
                    results[i] = _kv.Apply(keys);
                    Context.Heap.Set(HeapKind.Alarms, _kv.Alarms.Count * (long)AlarmBytes);
                    break;
                case EventOperation events:
                    Erasures.NoteDeletion(Context, events);
                    results[i] = _events.Apply(events, NowUnixMs);
                    foreach (var topic in _events.Touched)
                    {
                        (_topics ??= []).Add(new TopicInfo(topic.Name, new(topic.Log.Last)));
                    }

                    _events.Appended.ForEach(_sagas.Hear);
                    break;
                case SagaOperation sagas:
                    results[i] = _sagas.Apply(sagas, NowUnixMs, Applied.Index);
                    break;
                case ChangeActors actors:
                    results[i] = _actors.Apply(actors);
                    Context.Heap.Set(HeapKind.ActorStores, _actors.HeapBytes);
                    break;
                case RuleOperation rule:
                    results[i] = rule.Apply(Context);
                    break;
                case AuditChanges audit:
                    results[i] = audit.Apply(Context.Store, prepared, results);
                    break;
                case RepeatedStart(var id):
                    results[i] = new SagaStarted(id);
                    break;
                case AgreeOnFormat agreed:
                    _events.Format = Math.Max(_events.Format, agreed.Format);
                    Context.Earlier = _events.Earlier;
                    Context.Close<Workflows.WorkflowStore>();
                    _events.AllTopics.ToList().ForEach(_events.Unload);
                    results[i] = new FormatAgreed();
                    break;
            }

            recorder?.Note(prepared[i], results[i]);
        }

        recorder?.Finish();
        return results;
    }

    private ApplyResult Seal(OperationResult[] results)
    {
        var topics = _topics;
        _topics = null;
        _kv.Seal();
        if (_events.Watches.TakeNotice())
        {
            Context.NotifyOnce(new Workflows.WorkflowsDue(NowUnixMs));
        }

        var touched = _sagas.Seal(NowUnixMs, Applied.Index);
        var changes = topics is null && touched is null ? Changes.None : new Changes(LastOfEach(topics ?? []), touched ?? []);
        if (_events.AdvancedKeys.Count > 0)
        {
            changes = changes with { StreamKeys = [.. _events.AdvancedKeys] };
            _events.AdvancedKeys.Clear();
        }

        return new ApplyResult(results, null, changes);
    }

    private static List<TopicInfo> LastOfEach(List<TopicInfo> topics) =>
        topics.Count <= 1 ? topics : [.. Enumerable.Reverse(topics).DistinctBy(topic => topic.Topic).Reverse()];

    private sealed class NestedCommands(ReplicatedState state) : INestedCommands
    {
        public (IReadOnlyList<OperationResult> Results, Rejection? Rejection) Apply(IReadOnlyList<Operation> operations, string? workflowId)
        {
            var (prepared, rejection) = state.Prepare(operations);
            var recorder = workflowId is null ? null : new CommitRecorder(state.Context, workflowId);
            return rejection is null ? (state.ApplyPrepared(prepared, recorder), null) : ([], rejection);
        }

        public IReadOnlyList<Operation> ReadCommit(ReadOnlyMemory<byte> message) =>
            state._readCommit?.Invoke(message) ?? throw new InvalidOperationException("the command has no reader for a workflow's commit");
    }

    /// <summary>A start in a command that was applied before. Its saga must not run again, even if it was deleted meanwhile.</summary>
    private sealed record RepeatedStart(string Id) : Operation;
}
