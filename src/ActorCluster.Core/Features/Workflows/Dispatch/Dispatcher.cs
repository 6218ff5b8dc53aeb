using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>
/// Moves work items between their states. Workers are part of the replicated state, so an item is leased in the entry that makes it
/// ready or that frees a slot. Between operations, an item is in exactly one of: a queue, a worker's slots, the timers, the parked items,
/// or waiting for a child or a stream.
/// </summary>
internal class Dispatcher
{
    public const int LeaseBytes = 512;

    /// <summary>The rows of the workers. A filter with a short name is several objects in the heap.</summary>
    public static readonly HeapTable WorkerRows = new(WorkflowTables.Workers, HeapKind.Workers, RowBytes: 16 << 10, Factor: 32);

    private const int QueueBytes = 4 << 10;
    private const int CircuitBytes = 2 << 10;

    private readonly RuleContext _context;
    private readonly IStore _store;
    private readonly Totals _totals;
    private readonly IWorkOwners _owners;
    private readonly Backlog _backlog;
    private readonly WorkQueues _queues;
    private readonly TimerQueue _timers;
    private readonly WorkPlacement _placement;
    private readonly SortedList<long, WorkerSlots> _workers = [];
    private readonly OrderedDictionary<WorkKey, WorkItem> _ready = [];
    private readonly HashSet<long> _freed = [];
    private readonly HashSet<long> _changed = [];
    private long _dueUnixMs = long.MaxValue;

    /// <summary>A key that has no row. Several rules look for a new action's key, and each miss searches all levels of the store.</summary>
    private WorkKey? _lastMissing;

    public Dispatcher(RuleContext context, Totals totals, LateAttempts late, IWorkOwners owners)
    {
        (_context, _store, _totals) = (context, context.Store, totals);
        _backlog = new(context, totals);
        _queues = _backlog.Queues;
        _timers = new(_store, WorkflowTables.Timers);
        _owners = owners;
        _placement = new(this, _backlog, _ready, owners);
        Late = late;
        Overruns = new(context, Limits);
        Circuits = new(context, totals, this);
        foreach (var row in _store.Rows(WorkflowTables.Workers, [], []))
        {
            var worker = FieldCoding.Decode(row.Value, Worker.Read);
            _workers[worker.Id] = new(worker);
        }

        foreach (var circuit in WorkerCircuit.All(_store))
        {
            _workers[circuit.Worker].SetCircuit(circuit);
        }

        foreach (var item in _store.Rows(WorkflowTables.Leases, [], []).Select(row => WorkItem.Find(_store, row.Value)!))
        {
            _workers[item.Worker].Add(item);
        }

        Workers = [.. _workers.Values];
        _placement.WorkersChanged();
        Reweigh();
    }

    public LateAttempts Late { get; }

    public Overruns Overruns { get; }

    public ActivityCircuits Circuits { get; }

    public Limiter Limits => _backlog.Limits;

    /// <summary>The next item of each queue.</summary>
    public IEnumerable<WorkItem> Firsts => _queues.Fronts.Select(front => front.Item);

    /// <summary>In the order of their IDs.</summary>
    public WorkerSlots[] Workers { get; private set; }

    /// <summary>The queues that no connected worker's filters accept.</summary>
    public IEnumerable<QueueName> Unserved => _queues.Names.Where(queue => !Serving(queue).Any());

    /// <summary>When the first timer is due or the first lease ends.</summary>
    public long DueUnixMs => _backlog.Unclassified is not null || Circuits.NextToRefuse() is not null
        ? 0
        : Workers.Select(worker => worker.DueUnixMs).Append(_timers.NextDueUnixMs ?? long.MaxValue).Append(Limits.DueUnixMs).Min();

    public static long WeightOf(Worker worker)
    {
        var row = new RecordWriter();
        worker.Write(row);
        return WorkerRows.WeightOf(row.Length);
    }

    /// <summary>The workers that accept the queue's items, whether or not they have room.</summary>
    public IEnumerable<WorkerSlots> Serving(QueueName queue) => Workers.Where(each => each.Worker.TakesWork && each.Matches(queue));

    /// <inheritdoc cref="IWorkOwners.ParkingChanged"/>
    public void ParkingChanged(string id) => _owners.ParkingChanged(id);

    public WorkerSlots? FindWorker(long id) => _workers.GetValueOrDefault(id);

    /// <summary>Null if the lease has ended. This is the fence against stale workers and repeated results.</summary>
    public WorkItem? Find(WorkToken token) => FindWorker(token.Worker)?.Find(token.Lease);

    /// <summary>Like <see cref="Find(WorkToken)"/>, but also finds an activity by an earlier attempt that has not reported.</summary>
    public WorkItem? FindByAttempt(WorkToken token) => Find(token) ?? (Late.KeyOf(token) is { } key ? Find(key) : null);

    public WorkItem? Find(WorkKey key)
    {
        var item = _ready.GetValueOrDefault(key) ?? (key == _lastMissing ? null : WorkItem.Find(_store, key.Encode()));
        _lastMissing = item is null ? key : _lastMissing;
        return item;
    }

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

    public void Delay(WorkItem item, long dueUnixMs, WorkState state = WorkState.Delayed)
    {
        Write(Detach(item) with { State = state, Number = dueUnixMs, SinceUnixMs = _context.NowUnixMs });
        _timers.Add(dueUnixMs, item.Key.Encode());
        _dueUnixMs = Math.Min(_dueUnixMs, dueUnixMs);
    }

    /// <summary>Drops the response to a turn, and gives the turn to the same worker again if that still takes work.</summary>
    public void LeaseAgain(WorkItem turn, ReplayCheck check)
    {
        var worker = _workers[turn.Worker];
        var ready = Detach(turn);
        if (worker.CanTake(QueueName.Of(ready)))
        {
            Lease(ready, worker, check);
        }
        else
        {
            Offer(ready);
        }
    }

    public void AwaitChild(WorkItem item) => Write(item with { State = WorkState.AwaitingChild });

    public void AwaitStream(WorkItem item) => Write(Detach(item) with { State = WorkState.AwaitingStream });

    public void Park(WorkItem item, string reason)
    {
        Write(Detach(item) with { State = WorkState.Parked, Reason = reason, SinceUnixMs = SinceOf(item) });
        _store.Put(WorkflowTables.Parked, item.Key.Encode(), []);
        _totals.Parked++;
        ParkingChanged(item.Key.Id);
    }

    public void Remove(WorkItem item)
    {
        Detach(item);
        Late.ForgetAll(item);
        var key = item.Key.Encode();
        _store.Delete(WorkflowTables.Work, key);
        if (item.IsBlocked)
        {
            _totals.Stalled -= BlockedTurns.IsStalled(_store, item) ? 1 : 0;
            _store.Delete(WorkflowTables.Blocked, key);
            _totals.Blocked--;
            ParkingChanged(item.Key.Id);
        }

        if (item.Kind is WorkKind.Activity or WorkKind.ScheduledMessage)
        {
            _store.Delete(WorkflowTables.Payloads, key);
        }

        if (item.Stream is { } stream)
        {
            _context.Get<EventStore>().Watches.Remove(stream.Topic, stream.Key, stream.Round, key);
        }
    }

    /// <summary>Saves an item that stays in its state: with its worker, given up, or waiting for a stream.</summary>
    public void Update(WorkItem item)
    {
        if (item.State == WorkState.Leased)
        {
            _workers[item.Worker].Remove(item);
            _workers[item.Worker].Add(item);
        }

        Write(item);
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
            Workers = [.. _workers.Values];
            _dueUnixMs = _context.NowUnixMs;
        }

        var writer = new RecordWriter();
        worker.Write(writer);
        WorkerRows.Put(_context, WorkflowTables.KeyOf(worker.Id), writer.Written.Span);
        _freed.Add(worker.Id);
        _placement.WorkersChanged();
        if (!worker.TakesWork && _queues.Names.Any(queue => queue.VersionRule is VersionRule.Current or VersionRule.Preferred))
        {
            ReviewQueues(); // Older workers may have left items to this one.
        }

        if (worker.IsClosed)
        {
            _changed.Add(worker.Id);
            _dueUnixMs = Math.Min(_dueUnixMs, worker.GraceEndUnixMs);
        }
    }

    /// <summary>Offers the queued items to all workers again when the operation ends.</summary>
    public void ReviewQueues() => _freed.UnionWith(_workers.Keys);

    /// <summary>Asks the leader for another entry at once.</summary>
    public void ContinueSoon() => _dueUnixMs = Math.Min(_dueUnixMs, _context.NowUnixMs);

    /// <summary>Ends an operation. Queued items get the free slots first, and then the items that have become ready.</summary>
    public void Flush()
    {
        _placement.Begin();
        long[] freed = [.. _freed];
        Array.Sort(freed);
        foreach (var id in freed)
        {
            _placement.Fill(_workers[id]);
            ForgetIfDone(_workers[id]);
        }

        _placement.Finish();
        Overruns.Flush();
        if (_queues.Count > 0 && Circuits.NextToRefuse() is not null)
        {
            ContinueSoon();
        }

        foreach (var id in _changed)
        {
            _context.NotifyOnce(new WorkerChanged(id));
        }

        if (_dueUnixMs != long.MaxValue)
        {
            _context.Notify(new WorkflowsDue(_dueUnixMs));
        }

        _freed.Clear();
        _changed.Clear();
        _dueUnixMs = long.MaxValue;
        Reweigh();
    }

    public void Enqueue(WorkItem item)
    {
        var queued = item with { State = WorkState.Queued, Number = _totals.NextNumber(), SinceUnixMs = SinceOf(item) };
        Write(queued);
        _backlog.Add(queued);
    }

    public void Lease(WorkItem item, WorkerSlots worker, ReplayCheck check = ReplayCheck.None)
    {
        WorkflowInvariants.CheckLease(item, worker);
        var leased = item with
        {
            State = WorkState.Leased,
            Number = _totals.NextNumber(),
            Worker = worker.Worker.Id,
            SinceUnixMs = _context.NowUnixMs,
            HeartbeatUnixMs = 0,
            HeldUntilUnixMs = 0,
            OutageMs = 0,
            ReplayCheck = check,
            HoldsSlot = Limits.Grant(item),
            NeedsSlot = false,
            MayFallBack = false,
            TimeoutMs = item.TimeoutMs > 0 ? item.TimeoutMs : worker.GateOf(item.Kind, item.Name)?.Circuit.Breaker.TimeoutMs ?? 0,
        };
        leased = item.Kind == WorkKind.Activity ? leased : _owners.TakeMessages(leased);
        Write(leased);
        _store.Insert(WorkflowTables.Leases, WorkflowTables.KeyOf(leased.Number), item.Key.Encode());
        worker.Add(leased);
        _changed.Add(leased.Worker);
        if (leased.TimeoutMs > 0 || leased.HeartbeatTimeoutMs > 0)
        {
            _dueUnixMs = Math.Min(_dueUnixMs, worker.DeadlineOf(leased));
        }
    }

    /// <summary>Takes an item out of its state. The caller must give it another one.</summary>
    public WorkItem Detach(WorkItem item)
    {
        switch (item.State)
        {
            case WorkState.Ready:
                _ready.Remove(item.Key);
                return item;
            case WorkState.Queued:
                _backlog.Remove(item);
                if (item.RunsAlone)
                {
                    _freed.UnionWith(_workers.Keys); // One of them was reserved for it.
                }

                break;
            case WorkState.Leased:
                EndLease(item);
                break;
            case WorkState.Delayed or WorkState.GivenUp:
                _timers.Remove(item.Number, item.Key.Encode());
                break;
            case WorkState.Parked:
                _store.Delete(WorkflowTables.Parked, item.Key.Encode());
                _totals.Parked--;
                ParkingChanged(item.Key.Id);
                break;
        }

        return item with { State = WorkState.Ready, Number = 0, Worker = 0, PartBytes = 0, Reason = "", PositionAmongKeys = 0 };
    }

    /// <summary>The time that an item gets when it is queued or parked.</summary>
    protected virtual long SinceOf(WorkItem item) => _context.NowUnixMs;

    /// <summary>Whether an attempt keeps its slot when its lease ends. It does unless its worker is lost.</summary>
    protected virtual bool MayOverrun(WorkItem lease, WorkerSlots worker) => _context.NowUnixMs < worker.LossDueOf(lease);

    private void ForgetIfDone(WorkerSlots worker)
    {
        if (worker is { Worker.IsClosed: true, Count: 0 })
        {
            _workers.Remove(worker.Worker.Id);
            Workers = [.. _workers.Values];
            WorkerRows.Delete(_context, WorkflowTables.KeyOf(worker.Worker.Id));
            foreach (var gate in worker.Gates)
            {
                _store.Delete(WorkflowTables.Circuits, gate.Circuit.RowKey);
            }
        }
    }

    private void Write(WorkItem item)
    {
        var row = WorkItemCoding.Encode(item).Span;
        if (item.Key == _lastMissing)
        {
            _store.Insert(WorkflowTables.Work, item.Key.Encode(), row);
        }
        else
        {
            _store.Put(WorkflowTables.Work, item.Key.Encode(), row);
        }

        _lastMissing = null;
    }

    private void Reweigh()
    {
        var bytes = ((_queues.Count + Limits.Count) * (long)QueueBytes) + (Overruns.All.Count * (long)LeaseBytes);
        foreach (var worker in Workers)
        {
            bytes += (worker.Count * (long)LeaseBytes) + (worker.Gates.Count * (long)CircuitBytes);
        }

        _context.Heap.Set(HeapKind.WorkflowTasks, bytes);
    }

    /// <summary>Takes the item from the slots as it was leased, because the caller may have counted a loss since.</summary>
    private void EndLease(WorkItem item)
    {
        var worker = _workers[item.Worker];
        var lease = worker.Find(item.Number)!;
        worker.Remove(lease);
        if (lease is { Kind: WorkKind.Activity, HoldsSlot: true })
        {
            if (MayOverrun(lease, worker))
            {
                Overruns.Add(lease);
            }
            else
            {
                Limits.Release(lease.Kind, lease.Name, lease.Flow.Key);
            }
        }

        _freed.Add(item.Worker);
        _store.Delete(WorkflowTables.Leases, WorkflowTables.KeyOf(item.Number));
        if (item.PartBytes > 0)
        {
            _store.DeletePrefix(WorkflowTables.Parts, WorkflowTables.KeyOf(item.Number));
        }
    }
}
