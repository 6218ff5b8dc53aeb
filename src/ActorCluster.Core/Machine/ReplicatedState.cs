using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Core.Machine;

/// <summary>
/// The replicated state: what the committed entries, applied in order, make of an empty one. Deterministic. Not safe for use by several
/// threads at once; what it hands out never changes.
/// <list type="number">
/// <item>Entries are applied in order, without gaps.</item>
/// <item>A rejected command changes nothing but <see cref="Applied"/> and the clock.</item>
/// <item>The clock never goes back.</item>
/// <item>A command makes at most one revision.</item>
/// </list>
/// </summary>
public sealed class ReplicatedState
{
    private readonly KvStore _kv;
    private readonly EventStore _events;
    private readonly SagaStore _sagas;
    private readonly ActorState _actors;

    /// <summary>The state that no entry was applied to.</summary>
    public ReplicatedState()
    {
        (_kv, _events, _sagas) = (new KvStore(), new EventStore(), new SagaStore());
        _actors = new ActorState(_events.Archive);
        Counts = new StateCounts(_events, _sagas);
    }

    /// <summary>A state as a <see cref="StateLoader"/> has read it.</summary>
    internal ReplicatedState(StateHead head, KvStore kv, EventStore events, SagaStore sagas, ActorState? actors = null)
    {
        (Applied, Configuration, NowUnixMs) = (head.Applied, head.Configuration, head.NowUnixMs);
        (_kv, _events, _sagas) = (kv, events, sagas);
        _actors = actors ?? new ActorState(events.Archive);
        Counts = new StateCounts(events, sagas);
    }

    /// <summary>The last entry applied.</summary>
    public EntryId Applied { get; private set; } = EntryId.Zero;

    /// <summary>What the last entry applied that names the members says; <see cref="Configuration.None"/> before the first.</summary>
    public Configuration Configuration { get; private set; } = Configuration.None;

    /// <summary>The key-value store's newest revision.</summary>
    public Revision Revision => _kv.Revision;

    /// <summary>The key-value store, to be read. Only <see cref="Apply(EntryId, Command)"/> may change it.</summary>
    public KvStore Keys => _kv;

    /// <summary>Users and roles.</summary>
    public AuthState Auth { get; internal set; } = AuthState.Empty;

    /// <summary>What other threads may read.</summary>
    public StateCounts Counts { get; }

    /// <summary>How many sagas are stuck.</summary>
    public int StuckSagas => _sagas.Stuck;

    /// <summary>The clock: the latest time stamped on any command applied, in milliseconds since 1970 (UTC).</summary>
    public long NowUnixMs { get; private set; }

    /// <summary>Whether a saga exists, and is running or compensating.</summary>
    public bool IsSagaUnderWay(string id) => _sagas.IsUnderWay(id);

    /// <summary>Keeps ended sagas in an archive instead of the memory. It changes no answer.</summary>
    public void Use(ISagaArchive archive) => _sagas.Use(archive);

    /// <summary>Applies an entry that says nothing to the state: a leader's first one.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public void ApplyNothing(EntryId id)
    {
        if (id.Index != Applied.Index.Next || id.Term < Applied.Term)
        {
            throw new InvalidOperationException($"invariant 1 of the state machine: entry {id} cannot follow {Applied}");
        }

        Applied = id;
    }

    /// <summary>Applies an entry that names the members.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public void ApplyConfiguration(EntryId id, Configuration configuration)
    {
        ApplyNothing(id);
        Configuration = configuration;
    }

    /// <summary>
    /// Begins to write out the state as it is now. It may go on meanwhile; what it would forget it keeps until the cursor is closed.
    /// </summary>
    public StateCursor BeginSnapshot() => BeginSnapshot(StateFormat.BlockSize);

    /// <summary>Which of the events are on disk.</summary>
    public EventArchive EventArchive => _events.Archive;

    /// <summary>As <see cref="BeginSnapshot()"/>, but the stream refers to the archive's files instead of copying their events.</summary>
    public StateCursor BeginSnapshotBeside(IReadOnlyList<IEventFile> eventFiles) => BeginSnapshot(StateFormat.BlockSize, eventFiles);

    internal StateCursor BeginSnapshot(int blockSize, IReadOnlyList<IEventFile>? eventFiles = null)
    {
        var traces = new TraceRecords();

        // First, because it opens files: if that fails, no other cursor is left open.
        var eventCursor = _events.BeginSnapshot(traces, eventFiles);
        return new(
            new StateHead(Applied, NowUnixMs, Configuration, _kv.Revision, _kv.CompactedRevision),
            blockSize,
            traces,
            (StateFormat.Block.Keys, _kv.BeginSnapshot()),
            (StateFormat.Block.Events, eventCursor),
            (StateFormat.Block.Sagas, _sagas.BeginSnapshot(traces)),
            (StateFormat.Block.Leases, new LeaseCursor(_kv.Leases, _kv.Alarms)),
            (StateFormat.Block.Auth, new AuthCursor(Auth)),
            (StateFormat.Block.Actors, new ActorCursor(_actors, _events.Archive, eventFiles)))
        {
            ChangeOrder = _kv.ChangeOrder,
        };
    }

    /// <summary>Applies a command: all of its operations, or none.</summary>
    /// <exception cref="InvalidOperationException">The entry does not follow the last one applied (invariant 1).</exception>
    public ApplyResult Apply(EntryId id, Command command)
    {
        ApplyNothing(id);
        NowUnixMs = Math.Max(NowUnixMs, command.AtUnixMs);
        var (prepared, rejection) = Prepare(command.Operations);
        return rejection is null ? Do(prepared) : new ApplyResult([], rejection, Changes.None);
    }

    /// <summary>Applies a command in the same way, but leaves keys out of its results once they would take too much memory.</summary>
    /// <param name="id">The entry.</param>
    /// <param name="command">Its command.</param>
    /// <param name="maxAnswerBytes">About what the keys of its results may take until they are sent; 0 if no client waits for them.</param>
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

    /// <summary>Answers a transaction that only reads, or refuses it if its keys would take more memory than this.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(TxnQuery query, long maxAnswerBytes)
    {
        _kv.AnswerRoom.Reset(maxAnswerBytes);
        try
        {
            var answer = Ask(query);
            return _kv.AnswerRoom.IsExceeded ? (null, KvRules.AnswerTooLarge(maxAnswerBytes)) : answer;
        }
        finally
        {
            _kv.AnswerRoom.Reset();
        }
    }

    /// <summary>Answers a question about the present state.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(Query query)
    {
        switch (query)
        {
            case RangeQuery range:
                var (read, refused) = _kv.Read(range.Read);
                return (read is null ? null : new RangeQueryResult(read), refused);
            case ActorQuery ofActors:
                return (_actors.Ask(ofActors), null);
            case StateCopy copy:
                return (copy.Next(this), null);
            case KvQuery ofKeys:
                return _kv.Ask(ofKeys);
            case TxnQuery reading:
                var (txn, why) = _kv.Read(reading.Txn);
                return (txn is null ? null : new TxnQueryResult(txn), why);
            case EventsQuery ofTopic:
                return _events.Ask(ofTopic);
            case EventQuery ofEvents:
                return _events.Ask(ofEvents);
            case TopicsQuery topics:
                return (_events.Ask(topics), null);
            case GroupQuery group:
                return (_events.Ask(group), null);
            case SagaQuery saga:
                return _sagas.Ask(saga);
            case SagaFeedQuery feed:
                return (_sagas.Ask(feed, Applied.Index), null);
            case SagasQuery some:
                return _sagas.Ask(some);
            default:
                throw new ArgumentOutOfRangeException(nameof(query), query, "no part of the state answers it");
        }
    }

    /// <summary>What readers of an earlier state, or of an empty one, may want to hear of.</summary>
    public Changes ChangesSince(ReplicatedState earlier) => new([.. _events.AdvancedSince(earlier._events)], [.. _sagas.ChangedSince(earlier._sagas)]);

    private (Operation[] Prepared, Rejection? Rejection) Prepare(IReadOnlyList<Operation> operations)
    {
        var prepared = new Operation[operations.Count];
        if (CommandRules.Check(operations) is { } rejection)
        {
            return (prepared, rejection);
        }

        EventCommandRules before = default;
        for (var i = 0; i < prepared.Length; i++)
        {
            if (i > 0)
            {
                before.Note(prepared[i - 1]);
            }

            if (Prepare(operations[i], before, out prepared[i]) is { } refused)
            {
                return (prepared, refused);
            }

            if (i > 0 && prepared[i - 1] is AdvanceSaga { NeedsTxn: true } && prepared[i] is DecidedTxn { Succeeded: false })
            {
                return (prepared, SagaRules.TxnFailed);
            }
        }

        return (prepared, null);
    }

    private Rejection? Prepare(Operation operation, in EventCommandRules before, out Operation prepared)
    {
        prepared = operation;
        switch (operation)
        {
            case AuthOperation ofAuth:
                return AuthRules.Check(Auth, ofAuth);
            case KvOperation keys:
                var rejection = _kv.Prepare(keys, out var decided);
                prepared = decided;
                return rejection;
            case EventOperation ofEvents:
                var wrong = before.Decide(ofEvents, out var taken);
                prepared = taken;
                return wrong ?? _events.Check(taken, NowUnixMs);
            case SagaOperation ofSagas:
                return _sagas.Check(ofSagas, Applied.Term);
            case ChangeActors ofActors:
                return Names.Check("store", ofActors.Store);
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "no part of the state knows it");
        }
    }

    private ApplyResult Do(Operation[] prepared)
    {
        var results = new OperationResult[prepared.Length];
        List<TopicInfo>? topics = null;
        for (var i = 0; i < results.Length; i++)
        {
            switch (prepared[i])
            {
                case AuthOperation ofAuth:
                    Auth = AuthRules.Apply(Auth, ofAuth);
                    results[i] = new AuthChanged(Auth.Revision);
                    break;
                case KvOperation keys:
                    results[i] = _kv.Apply(keys);
                    break;
                case EventOperation ofEvents:
                    results[i] = _events.Apply(ofEvents, NowUnixMs);
                    foreach (var topic in _events.Touched)
                    {
                        (topics ??= []).Add(new TopicInfo(topic.Name, new(topic.Log.Last)));
                    }

                    if (ofEvents is Publish heard)
                    {
                        _sagas.Hear(_events.WithoutDuplicates(heard, (Published)results[i]));
                    }

                    break;
                case SagaOperation ofSagas:
                    results[i] = _sagas.Apply(ofSagas, NowUnixMs, Applied.Index);
                    break;
                case ChangeActors ofActors:
                    results[i] = _actors.Apply(ofActors);
                    break;
            }
        }

        _kv.Seal();
        var touched = _sagas.Seal(NowUnixMs, Applied.Index);
        var changes = topics is null && touched is null ? Changes.None : new Changes(LastOfEach(topics ?? []), touched ?? []);
        return new ApplyResult(results, null, changes);
    }

    private static List<TopicInfo> LastOfEach(List<TopicInfo> topics) =>
        topics.Count <= 1 ? topics : [.. Enumerable.Reverse(topics).DistinctBy(topic => topic.Topic).Reverse()];
}
