using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>
/// Moves work items between their states. Workers are part of the replicated state, so an item is leased in the entry that makes it
/// ready or that frees a slot. Invariants between operations:
/// <list type="number">
/// <item>An item is in exactly one of: a queue, a worker's slots, the timers, the parked items, or waiting for a child.</item>
/// <item>No worker can take a queued item.</item>
/// <item>No lease number is used twice.</item>
/// </list>
/// </summary>
internal sealed class Dispatcher
{
    private readonly RuleContext _context;
    private readonly IStore _store;
    private readonly Totals _totals;
    private readonly WorkQueues _queues;
    private readonly TimerQueue _timers;
    private readonly SortedDictionary<long, WorkerSlots> _workers = [];
    private readonly OrderedDictionary<WorkKey, WorkItem> _ready = [];
    private readonly SortedSet<long> _freed = [];
    private readonly SortedSet<long> _changed = [];
    private long _dueUnixMs = long.MaxValue;

    public Dispatcher(RuleContext context, Totals totals)
    {
        (_context, _store, _totals) = (context, context.Store, totals);
        (_queues, _timers) = (new WorkQueues(_store), new TimerQueue(_store, WorkflowTables.Timers));
        foreach (var row in _store.Rows(WorkflowTables.Workers, [], []))
        {
            var reader = new CompactReader(row.Value);
            var worker = Worker.Read(ref reader);
            _workers[worker.Id] = new(worker);
        }

        foreach (var item in _store.Rows(WorkflowTables.Leases, [], []).Select(row => WorkItem.Find(_store, row.Value)!))
        {
            _workers[item.Worker].Add(item);
        }
    }

    /// <summary>Fixes the messages of a turn that is being leased.</summary>
    public required Func<WorkItem, WorkItem> TakeMessages { get; init; }

    /// <summary>Gets the ID of an instance or entity when one of its items is parked or no longer parked.</summary>
    public required Action<string> ParkingChanged { get; init; }

    public IReadOnlyCollection<WorkerSlots> Workers => _workers.Values;

    /// <summary>The queues that no connected worker's filters accept.</summary>
    public IEnumerable<QueueName> Unserved =>
        _queues.Names.Where(queue => !Workers.Any(each => !each.Worker.IsClosed && each.Matches(queue)));

    /// <summary>When the first timer is due or the first lease ends.</summary>
    public long DueUnixMs => Workers.Select(worker => worker.DueUnixMs).Append(_timers.NextDueUnixMs ?? long.MaxValue).Min();

    public WorkerSlots? FindWorker(long id) => _workers.GetValueOrDefault(id);

    /// <summary>Null if the lease has ended. This is the fence against stale workers and repeated results.</summary>
    public WorkItem? Find(WorkToken token) => FindWorker(token.Worker)?.Find(token.Lease);

    public WorkItem? Find(WorkKey key) => _ready.GetValueOrDefault(key) ?? WorkItem.Find(_store, key.Encode());

    public List<WorkItem> ItemsOf(string id) =>
    [
        .. _store.RowsWithPrefix(WorkflowTables.Work, WorkflowTables.KeyOf(id))
            .Select(row => WorkItem.Decode(row.Key, row.Value)).Where(item => !_ready.ContainsKey(item.Key)),
        .. _ready.Values.Where(item => item.Key.Id == id),
    ];

    public List<WorkItem> Due(int limit) => [.. _timers.Due(_context.NowUnixMs, limit).Select(timer => WorkItem.Find(_store, timer.Id)!)];

    public List<WorkItem> DelayedBeyond(long unixMs) => [.. _timers.From(unixMs + 1, []).Select(timer => WorkItem.Find(_store, timer.Id)!)];

    /// <summary>Like the other moves, this takes a new item, or one as it is now.</summary>
    public void Offer(WorkItem item) => _ready[item.Key] = Detach(item);

    public void Delay(WorkItem item, long dueUnixMs)
    {
        (Detach(item) with { State = WorkState.Delayed, Number = dueUnixMs, SinceUnixMs = _context.NowUnixMs }).Save(_store);
        _timers.Add(dueUnixMs, item.Key.Encode());
        _dueUnixMs = Math.Min(_dueUnixMs, dueUnixMs);
    }

    public void AwaitChild(WorkItem item) => (item with { State = WorkState.AwaitingChild }).Save(_store);

    public void Park(WorkItem item, string reason)
    {
        (Detach(item) with { State = WorkState.Parked, Reason = reason }).Save(_store);
        _store.Put(WorkflowTables.Parked, item.Key.Encode(), []);
        _totals.Parked++;
        ParkingChanged(item.Key.Id);
    }

    public void Remove(WorkItem item)
    {
        Detach(item);
        _store.Delete(WorkflowTables.Work, item.Key.Encode());
        if (item.Kind is WorkKind.Activity or WorkKind.ScheduledMessage)
        {
            _store.Delete(WorkflowTables.Payloads, item.Key.Encode());
        }
    }

    /// <summary>Saves a leased item that stays with its worker.</summary>
    public void Update(WorkItem leased)
    {
        _workers[leased.Worker].Remove(leased);
        _workers[leased.Worker].Add(leased);
        leased.Save(_store);
    }

    public void Save(Worker worker)
    {
        if (FindWorker(worker.Id) is { } known)
        {
            known.Worker = worker;
        }
        else
        {
            _workers[worker.Id] = new(worker);
            _dueUnixMs = _context.NowUnixMs;
        }

        var writer = new RecordWriter();
        worker.Write(writer);
        _store.Put(WorkflowTables.Workers, WorkflowTables.KeyOf(worker.Id), writer.Written.Span);
        _freed.Add(worker.Id);
        if (worker.IsClosed)
        {
            _changed.Add(worker.Id);
            _dueUnixMs = Math.Min(_dueUnixMs, worker.GraceEndUnixMs);
        }
    }

    /// <summary>Ends an operation. Queued items get the free slots first, and then the items that have become ready.</summary>
    public void Flush()
    {
        foreach (var id in _freed)
        {
            Fill(_workers[id]);
        }

        foreach (var item in _ready.Values)
        {
            Place(item);
        }

        foreach (var id in _changed)
        {
            _context.Notify(new WorkerChanged(id));
        }

        if (_dueUnixMs != long.MaxValue)
        {
            _context.Notify(new WorkflowsDue(_dueUnixMs));
        }

        _freed.Clear();
        _ready.Clear();
        _changed.Clear();
        _dueUnixMs = long.MaxValue;
    }

    private void Fill(WorkerSlots worker)
    {
        while (_queues.NextFor(worker) is { } item)
        {
            Lease(Detach(item), worker);
        }

        if (worker is { Worker.IsClosed: true, Count: 0 })
        {
            _workers.Remove(worker.Worker.Id);
            _store.Delete(WorkflowTables.Workers, WorkflowTables.KeyOf(worker.Worker.Id));
        }
    }

    private void Place(WorkItem item)
    {
        var queue = QueueName.Of(item);
        List<WorkerSlots> able = [.. Workers.Where(worker => worker.CanTake(queue))];
        if (able.Count == 0)
        {
            var queued = item with { State = WorkState.Queued, Number = _totals.NextNumber() };
            queued.Save(_store);
            _queues.Add(queued);
            _totals.Queued++;
            return;
        }

        // A worker abandons versions that it does not have, so an abandoned item tries the workers in turn.
        Lease(item, item.Abandons > 0
            ? able[(int)(item.Abandons % able.Count)]
            : able.Aggregate((best, next) => next.IsLessBusyThan(best, item.Kind) ? next : best));
    }

    private void Lease(WorkItem item, WorkerSlots worker)
    {
        var leased = (item.Kind == WorkKind.Activity ? item : TakeMessages(item)) with
        {
            State = WorkState.Leased,
            Number = _totals.NextNumber(),
            Worker = worker.Worker.Id,
            SinceUnixMs = _context.NowUnixMs,
        };
        leased.Save(_store);
        _store.Put(WorkflowTables.Leases, WorkflowTables.KeyOf(leased.Number), item.Key.Encode());
        worker.Add(leased);
        _changed.Add(leased.Worker);
    }

    private WorkItem Detach(WorkItem item)
    {
        switch (item.State)
        {
            case WorkState.Ready:
                _ready.Remove(item.Key);
                return item;
            case WorkState.Queued:
                _queues.Remove(item);
                _totals.Queued--;
                break;
            case WorkState.Leased:
                EndLease(item);
                break;
            case WorkState.Delayed:
                _timers.Remove(item.Number, item.Key.Encode());
                break;
            case WorkState.Parked:
                _store.Delete(WorkflowTables.Parked, item.Key.Encode());
                _totals.Parked--;
                ParkingChanged(item.Key.Id);
                break;
        }

        return item with { State = WorkState.Ready, Number = 0, Worker = 0, PartBytes = 0, Reason = "" };
    }

    /// <summary>Takes the item from the slots as it was leased, because the caller may have counted a loss since.</summary>
    private void EndLease(WorkItem item)
    {
        var worker = _workers[item.Worker];
        worker.Remove(worker.Find(item.Number)!);
        _freed.Add(item.Worker);
        _store.Delete(WorkflowTables.Leases, WorkflowTables.KeyOf(item.Number));
        if (item.PartBytes > 0)
        {
            _store.DeletePrefix(WorkflowTables.Parts, WorkflowTables.KeyOf(item.Number));
        }
    }
}
