using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas.Rows;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Sagas;

/// <summary>All sagas, and what one saga's move means for others: its parent hears of its end, and a queued one takes its place.</summary>
internal sealed class SagaStore
{
    private readonly IStore _store;
    private readonly SagaTable _table;
    private readonly SagaInbox _inbox;
    private readonly SagaLimits _limits;
    private readonly SagaFollowers _followers;

    /// <summary>The definitions of which a queued saga may be able to begin at the end of this command.</summary>
    private readonly SortedSet<string> _unsettled = new(StringComparer.Ordinal);
    private readonly List<Publish> _published = [];
    private readonly Queue<SagaState> _deleted = [];
    private List<string>? _touched;

    /// <summary>No saga has changed after this entry. Null while that is not known: snapshots do not have it.</summary>
    private LogIndex? _lastChange;

    /// <summary>Creates an empty store in memory.</summary>
    public SagaStore()
        : this(new MemoryStore())
    {
    }

    internal SagaStore(IStore store)
    {
        _store = store;
        (_table, _inbox) = (new(store), new(store));
        (_limits, _followers) = (new(store, _table), new(_table));
    }

    internal SagaTable Table => _table;

    /// <summary>How many sagas are stuck.</summary>
    public int Stuck => CountOf(SagaStatus.Stuck);

    /// <summary>How many sagas have a status. Any thread may ask, while the store changes.</summary>
    public int CountOf(SagaStatus status) => _table.CountOf(status);

    internal bool IsUnderWay(string id) => _table.Find(id) is { IsEnded: false };

    /// <summary>What is wrong with an operation in the present state, or null.</summary>
    public Rejection? Check(SagaOperation operation) => Check(operation, default);

    /// <summary>Applies a checked operation as a command of its own.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="nowUnixMs">The state machine's clock.</param>
    /// <returns>Its result, and whether the saga changed.</returns>
    public (SagaResult Result, bool Changed) Apply(SagaOperation operation, long nowUnixMs) =>
        (Apply(operation, nowUnixMs, default), Seal(nowUnixMs) is not null);

    /// <summary>Finds one saga.</summary>
    public (SagaQueryResult? Result, Rejection? Rejection) Ask(SagaQuery query) => _table.Find(query.Id) is { } saga
        ? (new SagaQueryResult(saga) { Children = query.WithChildren ? ChildrenOf(saga) : [] }, null)
        : (null, SagaRules.NotFound(query.Id));

    /// <summary>Lists sagas.</summary>
    public (SagasQueryResult? Result, Rejection? Rejection) Ask(SagasQuery query) => new SagaLists(_table.Flush(), query).Read();

    internal DeferredResult Begin(SagasQuery query) => new(_table.Flush(), rows => new SagaLists(rows, query).Read());

    /// <summary>What is wrong with an operation in an entry of this term, or null.</summary>
    internal Rejection? Check(SagaOperation operation, Term term) => (operation, _table.Find(operation.Id)) switch
    {
        (StartSaga start, var existing) => SagaRules.Check(start, existing),
        (_, null) => SagaRules.NotFound(operation.Id),
        (AdvanceSaga { Term: > 0 } move, _) when move.Term < term.Value =>
            new(RejectionReason.Conflict, $"saga '{move.Id}' is no longer run by the leader of term {move.Term}"),
        (AdvanceSaga move, var saga) => SagaRules.Check(move, saga),
        (SignalSaga signal, var saga) => SagaInbox.Check(signal, saga),
        (DeleteSaga, { IsFinal: false }) =>
            new(RejectionReason.Conflict, $"saga '{operation.Id}' is neither completed nor compensated: bring it to its end first"),
        (DeleteSaga, { Flow.Plan.Parent: { } parent }) when _table.Find(parent) is not null =>
            new(RejectionReason.Conflict, $"saga '{operation.Id}' is a step of saga '{parent}', and is deleted with it"),
        (DeleteSaga { EndedBeforeUnixMs: > 0 } delete, var saga) when saga.ChangedUnixMs >= delete.EndedBeforeUnixMs =>
            new(RejectionReason.Conflict, $"saga '{operation.Id}' has ended too recently to be deleted"),
        (DeleteSaga, _) => null,
        _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on sagas"),
    };

    /// <summary>Applies a checked operation of a command. It changes no other saga before <see cref="Seal"/>.</summary>
    internal SagaResult Apply(SagaOperation operation, long nowUnixMs, LogIndex index)
    {
        var before = _table.Find(operation.Id);
        var after = operation switch
        {
            StartSaga start => before ?? SagaRules.Begin(start, nowUnixMs),
            AdvanceSaga move => SagaRules.Advance(before!, move, nowUnixMs),
            SignalSaga signal => SagaInbox.Receive(before!, ("", signal.Name, ""), signal.Data.ToArray(), nowUnixMs),
            DeleteSaga => before!,
            _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on sagas"),
        };
        if (operation is DeleteSaga)
        {
            _deleted.Enqueue(after);
        }
        else if (!ReferenceEquals(before, after))
        {
            var isQueuedNow = after is { Flow.Gate: SagaWait.Limit } && before is not { Flow.Gate: SagaWait.Limit };
            after = isQueuedNow ? after with { Flow = after.Flow! with { Ticket = index.Value } } : after;
            Move(before, after);
        }

        return operation is StartSaga ? new SagaStarted(after.Id) : new SagaAdvanced(after.Id, after.Status) { Saga = after };
    }

    /// <summary>Notes events that the command has published.</summary>
    internal void Hear(Publish publish) => _published.Add(publish);

    /// <summary>Delivers the events that a transaction's end has released. They are read only if a saga waits for the topic.</summary>
    internal void Hear(string topic, IEnumerable<Event> released, long nowUnixMs)
    {
        if (CountOf(SagaStatus.Running) + Stuck > 0 && _inbox.HasListeners(topic))
        {
            var events = released.Where(each => !each.IsErased).Select(each => new NewEvent(each.Type, each.Key, each.Data));
            Deliver(topic, events, nowUnixMs);
        }
    }

    /// <summary>Ends a command: delivers its events, deletes, and lets queued sagas begin.</summary>
    /// <returns>The ids of the sagas that the command concerns; null for none.</returns>
    internal List<string>? Seal(long nowUnixMs, LogIndex? index = null)
    {
        foreach (var publish in _published)
        {
            if (CountOf(SagaStatus.Running) + Stuck > 0 && _inbox.HasListeners(publish.Topic))
            {
                Deliver(publish.Topic, publish.Events, nowUnixMs);
            }
        }

        _published.Clear();
        while (_deleted.TryDequeue(out var saga))
        {
            _table.Set(saga.Id, null);
            CommitLinks.ForgetSaga(_store, saga.Id);
            _followers.Tell(saga);
            (_touched ??= []).Add(saga.Id);
            ChildrenOf(saga).FindAll(child => child.IsFinal).ForEach(_deleted.Enqueue);
        }

        while (_unsettled.Min is { } definition)
        {
            Admit(definition, nowUnixMs);
            _unsettled.Remove(definition);
        }

        (var touched, _touched) = (_touched, null);
        _lastChange = touched is null ? _lastChange : index;
        return touched;
    }

    internal QueryResult Ask(SagaFeedQuery query, LogIndex applied) => query switch
    {
        SagaHeadQuery => new SagaHead(_lastChange ??= applied),
        SagaOutlinesQuery => new DeferredResult(
            _table.Flush(), rows => (new SagaOutlines([.. rows.Summaries(SagaTables.ByAge).Select(saga => saga.Outline)]), null)),
        DueSagasQuery due => _table.Ask(due),
        SagaChangesQuery(var follower, var maxSagas) => _followers.ChangesFor(follower, maxSagas),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "not a question about sagas"),
    };

    /// <summary>Begins to write the sagas out as they are now; null for a checkpoint, whose store has them.</summary>
    internal SagaCursor? BeginSnapshot(TraceRecords traces, bool isCheckpoint)
    {
        var store = _table.Flush();
        return isCheckpoint ? null : new(traces, store.Snapshot());
    }

    /// <summary>A saga, from a snapshot.</summary>
    internal void Restore(SagaState saga) => Replace(null, saga);

    /// <summary>The trace of a saga that is there, from a snapshot.</summary>
    /// <exception cref="FormatException">It is not there.</exception>
    internal void Restore(string id, TraceContext? trace) => _table.Set(
        id, (_table.Find(id) ?? throw new FormatException($"there is no saga '{id}', but a trace of it")) with { Trace = trace });

    private List<SagaState> ChildrenOf(SagaState saga) =>
        [.. (saga.Flow?.Children ?? []).Select(_table.Find).OfType<SagaState>().Where(child => child.Flow?.Plan.Parent == saga.Id)];

    private void Deliver(string topic, IEnumerable<NewEvent> events, long nowUnixMs)
    {
        HashSet<(string, string, string)>? missed = null;
        foreach (var each in events)
        {
            var subject = (topic, each.Type, each.Key);
            var problem = _inbox.ProblemWith(subject, each.Data.Length);
            if (problem is not null && !(missed ??= []).Add(subject))
            {
                continue;
            }

            // One copy for all listeners, so that they do not keep the whole entry in memory.
            byte[]? data = null;
            foreach (var id in _inbox.ListenersOf(subject))
            {
                var saga = _table.Find(id)!;
                var after = problem is null
                    ? SagaInbox.Receive(saga, subject, data ??= each.Data.ToArray(), nowUnixMs)
                    : SagaInbox.Miss(saga, subject, problem, nowUnixMs);
                if (!ReferenceEquals(saga, after))
                {
                    Move(saga, after);
                }
            }
        }
    }

    private void Admit(string definition, long nowUnixMs)
    {
        while (_limits.Next(definition) is { } saga)
        {
            Move(saga, FlowRules.OpenStage(SagaRules.Note(saga, new SagaHistoryEntry(nowUnixMs, 0, 1, false, "admitted", "")), 0));
        }
    }

    internal void Move(SagaState? before, SagaState after)
    {
        Replace(before, after);
        (_touched ??= []).Add(after.Id);
        if (after.Flow?.Plan.Parent is { } parent && (after.IsEnded || (before is not null && FlowRules.IsAtPivot(before))))
        {
            _touched.Add(parent);
        }

        if (SagaLimits.AppliesTo(after))
        {
            _unsettled.Add(after.Definition);
        }
    }

    private void Replace(SagaState? before, SagaState after)
    {
        _table.Set(after.Id, after);
        _followers.Tell(after);
        _inbox.Replace(before, after);
        if (SagaLimits.AppliesTo(after))
        {
            _limits.Replace(before, after);
        }
    }
}
