using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>
/// Moves work items between their states. Workers are part of the replicated state, so an item is leased in the entry that makes it
/// ready or that frees a slot. Between operations, an item is in exactly one of: a queue, a worker's slots, the timers, the parked items,
/// or waiting for a child.
/// </summary>
internal class Dispatcher
{
    public const int LeaseBytes = 512;

    /// <summary>The rows of the workers. A filter with a short name is several objects in the heap.</summary>
    public static readonly HeapTable WorkerRows = new(WorkflowTables.Workers, HeapKind.Workers, RowBytes: 16 << 10, Factor: 32);

    private const int QueueBytes = 4 << 10;
    private const int ReclassifiedPerEntry = 1000;

    private readonly RuleContext _context;
    private readonly IStore _store;
    private readonly Totals _totals;
    private readonly IWorkOwners _owners;
    private readonly Backlog _backlog;
    private readonly WorkQueues _queues;
    private readonly TimerQueue _timers;
    private readonly SortedDictionary<long, WorkerSlots> _workers = [];
    private readonly OrderedDictionary<WorkKey, WorkItem> _ready = [];
    private readonly SortedSet<long> _freed = [];
    private readonly SortedSet<long> _changed = [];

    /// <summary>Within <see cref="Flush"/>: the workers that get nothing new, so that an item can run alone on them.</summary>
    private readonly HashSet<WorkerSlots> _reserved = [];
    private long _dueUnixMs = long.MaxValue;

    /// <summary>False only if no worker declares a version.</summary>
    private bool _hasVersions;

    /// <summary>A key that has no row. Several rules look for a new action's key, and each miss searches all levels of the store.</summary>
    private WorkKey? _lastMissing;

    public Dispatcher(RuleContext context, Totals totals, LateAttempts late, IWorkOwners owners)
    {
        (_context, _store, _totals) = (context, context.Store, totals);
        _backlog = new(context, totals);
        _queues = _backlog.Queues;
        _timers = new(_store, WorkflowTables.Timers);
        _owners = owners;
        Late = late;
        foreach (var row in _store.Rows(WorkflowTables.Workers, [], []))
        {
            var worker = FieldCoding.Decode(row.Value, Worker.Read);
            _workers[worker.Id] = new(worker);
        }

        foreach (var item in _store.Rows(WorkflowTables.Leases, [], []).Select(row => WorkItem.Find(_store, row.Value)!))
        {
            _workers[item.Worker].Add(item);
        }

        _hasVersions = Workers.Any(each => each.DeclaresVersions);
        Reweigh();
    }

    public LateAttempts Late { get; }

    public Limiter Limits => _backlog.Limits;

    /// <summary>The next item of each queue.</summary>
    public IEnumerable<WorkItem> Firsts => _queues.Fronts.Select(front => front.Item);

    public IReadOnlyCollection<WorkerSlots> Workers => _workers.Values;

    /// <summary>The queues that no connected worker's filters accept.</summary>
    public IEnumerable<QueueName> Unserved => _queues.Names.Where(queue => !Serving(queue).Any());

    /// <summary>When the first timer is due or the first lease ends.</summary>
    public long DueUnixMs => _backlog.Unclassified is not null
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
            _store.Delete(WorkflowTables.Blocked, key);
            _totals.Blocked--;
            ParkingChanged(item.Key.Id);
        }

        if (item.Kind is WorkKind.Activity or WorkKind.ScheduledMessage)
        {
            _store.Delete(WorkflowTables.Payloads, key);
        }
    }

    /// <summary>Saves an item that stays with its worker, or stays given up.</summary>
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
            _dueUnixMs = _context.NowUnixMs;
        }

        var writer = new RecordWriter();
        worker.Write(writer);
        WorkerRows.Put(_context, WorkflowTables.KeyOf(worker.Id), writer.Written.Span);
        _freed.Add(worker.Id);
        _hasVersions = Workers.Any(each => each.DeclaresVersions);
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

    /// <summary>Ends an operation. Queued items get the free slots first, and then the items that have become ready.</summary>
    public void Flush()
    {
        PlaceLoners();
        EnqueueControlled();
        if (_backlog.IsControlled)
        {
            PlaceBacklog();
        }

        foreach (var id in _freed.ToArray())
        {
            Fill(_workers[id]);
        }

        foreach (var item in _ready.Values)
        {
            Place(item);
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
        _reserved.Clear();
        _ready.Clear();
        _changed.Clear();
        _dueUnixMs = long.MaxValue;
        Reweigh();
    }

    /// <summary>An item that must run alone gets an idle worker, or else reserves the one that is nearest to being idle.</summary>
    private void PlaceLoners()
    {
        foreach (var item in _ready.Values.Where(each => each.RunsAlone).ToList())
        {
            Enqueue(Detach(item));
        }

        foreach (var loner in _queues.Loners())
        {
            // A worker that the last operation has reserved may be free now.
            _freed.UnionWith(_workers.Keys);
            if (Limits.HoldOf(loner) is not null)
            {
                continue;
            }

            var worker = Serving(QueueName.Of(loner)).Where(each => !_reserved.Contains(each)).MinBy(each => each.Count);
            if (worker is { Count: 0 })
            {
                Lease(Detach(loner), worker);
            }
            else if (worker is not null)
            {
                _reserved.Add(worker);
            }
        }
    }

    /// <summary>If a ready item has a limit, or a key or priority and a rival, the backlog decides the order of all.</summary>
    private void EnqueueControlled()
    {
        var hasRivals = _ready.Count > 1 || _queues.Count > 0;
        var isControlled = false;
        foreach (var item in _ready.Values)
        {
            isControlled |= (hasRivals && item.Flow != FlowClass.Default) || Limits.Find(item) is not null;
        }

        if (isControlled)
        {
            _ready.Values.ToList().ForEach(Enqueue);
            _ready.Clear();
        }
    }

    private void PlaceBacklog()
    {
        var reclassified = 0;
        while (true)
        {
            if (reclassified < ReclassifiedPerEntry && _backlog.Unclassified is { } early)
            {
                reclassified++;
                Enqueue(Detach(early) with { Flow = _owners.Reclassify(early), IsReclassified = true });
            }
            else if (_backlog.Next(HasRoomFor) is { } next)
            {
                Place(Detach(next));
            }
            else
            {
                break;
            }
        }

        if (reclassified == ReclassifiedPerEntry)
        {
            _dueUnixMs = Math.Min(_dueUnixMs, _context.NowUnixMs);
        }
    }

    private bool HasRoomFor(QueueName queue) => Workers.Any(worker => CanTake(worker, queue));

    private bool CanTake(WorkerSlots worker, QueueName queue)
    {
        var versionsMatter = queue.VersionRule == VersionRule.Preferred || (queue.VersionRule == VersionRule.Current && _hasVersions);
        return worker.CanTake(queue) && !_reserved.Contains(worker)
            && !(versionsMatter && VersionPreference.LeavesToOther(worker, queue, Serving(queue)));
    }

    private void Fill(WorkerSlots worker)
    {
        while (!_backlog.IsControlled && _queues.NextFor(worker, CanTake) is { } item)
        {
            Lease(Detach(item), worker);
        }

        if (worker is { Worker.IsClosed: true, Count: 0 })
        {
            _workers.Remove(worker.Worker.Id);
            WorkerRows.Delete(_context, WorkflowTables.KeyOf(worker.Worker.Id));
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

    private void Reweigh() => _context.Heap.Set(
        HeapKind.WorkflowTasks, ((_queues.Count + Limits.Count) * (long)QueueBytes) + Workers.Sum(each => each.Count * (long)LeaseBytes));

    private void Place(WorkItem item)
    {
        var queue = QueueName.Of(item);
        List<WorkerSlots> able = [.. Workers.Where(worker => CanTake(worker, queue))];
        if (able.Count == 0)
        {
            Enqueue(item);
            return;
        }

        // Another worker may have the code or the version that one has lacked, so such an item tries the workers in turn.
        var untried = item.IsBlocked ? able.Find(worker => !item.DroppedFrom.Contains(worker.Worker.Id)) : null;
        var refusals = item.Abandons + item.Drops;
        Lease(item, untried ?? (refusals > 0
            ? able[(int)(refusals % able.Count)]
            : able.Aggregate((best, next) => next.IsLessBusyThan(best, item.Kind) ? next : best)));
    }

    private void Enqueue(WorkItem item)
    {
        var queued = item with { State = WorkState.Queued, Number = _totals.NextNumber(), SinceUnixMs = SinceOf(item) };
        Write(queued);
        _backlog.Add(queued);
    }

    /// <summary>The time that an item gets when it is queued or parked.</summary>
    protected virtual long SinceOf(WorkItem item) => _context.NowUnixMs;

    private void Lease(WorkItem item, WorkerSlots worker, ReplayCheck check = ReplayCheck.None)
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

    private WorkItem Detach(WorkItem item)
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

        return item with { State = WorkState.Ready, Number = 0, Worker = 0, PartBytes = 0, Reason = "", TurnAmongKeys = 0 };
    }

    /// <summary>Takes the item from the slots as it was leased, because the caller may have counted a loss since.</summary>
    private void EndLease(WorkItem item)
    {
        var worker = _workers[item.Worker];
        var lease = worker.Find(item.Number)!;
        worker.Remove(lease);
        if (lease is { Kind: WorkKind.Activity, HoldsSlot: true })
        {
            Limits.Release(lease.Kind, lease.Name, lease.Flow.Key);
        }

        _freed.Add(item.Worker);
        _store.Delete(WorkflowTables.Leases, WorkflowTables.KeyOf(item.Number));
        if (item.PartBytes > 0)
        {
            _store.DeletePrefix(WorkflowTables.Parts, WorkflowTables.KeyOf(item.Number));
        }
    }
}
