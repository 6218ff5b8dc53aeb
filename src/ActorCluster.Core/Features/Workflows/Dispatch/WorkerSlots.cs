using ActorCluster.Core.Workflows.Circuits;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>A worker and the items that it holds.</summary>
internal sealed class WorkerSlots(Worker worker)
{
    private readonly Dictionary<string, WorkFilter[]> _filters = worker.Filters.GroupBy(each => each.Name, StringComparer.OrdinalIgnoreCase)
        .ToDictionary(named => named.Key, named => named.ToArray(), StringComparer.OrdinalIgnoreCase);

    private readonly Dictionary<long, WorkItem> _items = [];
    private readonly Dictionary<string, CircuitGate> _gates = new(StringComparer.OrdinalIgnoreCase);
    private readonly SortedSet<long> _order = [];
    private readonly int[] _held = new int[(int)WorkKind.Entity + 1];
    private readonly bool _listsVersions = worker.Filters.Any(filter => filter.Versions.Count > 0);
    private int _suspects;
    private int _loners;

    public Worker Worker { get; set; } = worker;

    public bool DeclaresVersions => _listsVersions || !string.IsNullOrEmpty(Worker.NewestVersion);

    public int Count => _items.Count;

    /// <summary>When the first of its leases ends.</summary>
    public long DueUnixMs => _items.Values.Select(DeadlineOf).Append(long.MaxValue).Min();

    /// <summary>One for each breaker that the worker declares, in no particular order.</summary>
    public IReadOnlyCollection<CircuitGate> Gates => _gates.Values;

    public CircuitGate? GateOf(WorkKind kind, string name) =>
        kind == WorkKind.Activity && _gates.Count > 0 ? _gates.GetValueOrDefault(name) : null;

    /// <summary>The worker must hold no lease yet that is later than the circuit's <see cref="WorkerCircuit.Since"/>.</summary>
    public void SetCircuit(WorkerCircuit circuit) => _gates[circuit.Breaker.Activity] = new(circuit);

    public bool Admits(QueueName queue) => GateOf(queue.Kind, queue.Name)?.Admits(queue) != false;

    public int Held(WorkKind kind) => _held[(int)kind];

    public WorkItem? Find(long lease) => _items.TryGetValue(lease, out var item) ? item : null;

    /// <summary>The items in the order of their leases.</summary>
    public IEnumerable<WorkItem> After(long lease) =>
        lease == long.MaxValue ? [] : _order.GetViewBetween(lease + 1, long.MaxValue).Select(number => _items[number]);

    public long DeadlineOf(WorkItem item) => Math.Min(LossDueOf(item), FirstTimeoutOf(item));

    /// <summary>When an item counts as lost, because the worker's stream has ended.</summary>
    public long LossDueOf(WorkItem item) => Worker.IsClosed ? Math.Max(Worker.GraceEndUnixMs, item.HeldUntilUnixMs) : long.MaxValue;

    public long FirstTimeoutOf(WorkItem item) => Math.Min(ResultDueOf(item), HeartbeatDueOf(item));

    public long ResultDueOf(WorkItem item) => item.SinceUnixMs + item.OutageMs + TimeoutMsOf(item);

    public long TimeoutMsOf(WorkItem item) => item.TimeoutMs > 0 ? item.TimeoutMs
        : item.Kind == WorkKind.Turn ? Worker.Limits.TurnTimeoutMs
        : Worker.Limits.ActivityTimeoutMs;

    public static long HeartbeatDueOf(WorkItem item) =>
        item.HeartbeatTimeoutMs > 0 ? Math.Max(item.SinceUnixMs, item.HeartbeatUnixMs) + item.HeartbeatTimeoutMs : long.MaxValue;

    public bool CanTake(QueueName queue) => Worker.TakesWork && HasRoomFor(queue) && Matches(queue) && Admits(queue);

    public bool Matches(QueueName queue)
    {
        if (queue.Hub != "" && Worker.Hub != "" && queue.Hub != Worker.Hub)
        {
            return false;
        }

        foreach (var filter in FiltersOf(queue.Name))
        {
            if (filter.Kind == queue.Kind && HasVersion(queue, filter.Versions))
            {
                return true;
            }
        }

        return _filters.Count == 0 && HasVersion(queue, []);
    }

    /// <summary>The newest version that the worker has of a task. Empty if it has no versions, and null if it declares nothing.</summary>
    public string? NewestVersionOf(WorkKind kind, string name)
    {
        var listed = _listsVersions ? FiltersOf(name).Where(filter => filter.Kind == kind).SelectMany(filter => filter.Versions) : null;
        return listed?.Max(VersionOrder.Comparer) ?? Worker.NewestVersion;
    }

    /// <summary>Whether a smaller share of its slots is taken than of the other's.</summary>
    public bool IsLessBusyThan(WorkerSlots other, WorkKind kind) =>
        (long)Held(kind) * other.LimitOf(kind) < (long)other.Held(kind) * LimitOf(kind);

    public void Add(WorkItem item)
    {
        _items.Add(item.Number, item);
        _order.Add(item.Number);
        _held[(int)item.Kind]++;
        _suspects += item.IsSuspect ? 1 : 0;
        _loners += item.RunsAlone ? 1 : 0;
        GateOf(item.Kind, item.Name)?.Count(item, 1);
    }

    public void Remove(WorkItem item)
    {
        _items.Remove(item.Number);
        _order.Remove(item.Number);
        _held[(int)item.Kind]--;
        _suspects -= item.IsSuspect ? 1 : 0;
        _loners -= item.RunsAlone ? 1 : 0;
        GateOf(item.Kind, item.Name)?.Count(item, -1);
    }

    private WorkFilter[] FiltersOf(string name) => _filters.TryGetValue(name, out var named) ? named : [];

    private bool HasRoomFor(QueueName queue) => queue.RunsAlone
        ? Count == 0
        : _loners == 0 && Held(queue.Kind) < LimitOf(queue.Kind) && !(queue.IsSuspect && _suspects > 0);

    private bool HasVersion(QueueName queue, IReadOnlyList<string> listed)
    {
        if (queue.VersionRule == VersionRule.Current)
        {
            return true;
        }

        if (listed.Count > 0)
        {
            return listed.Contains(queue.Version, StringComparer.OrdinalIgnoreCase)
                || (queue.VersionRule == VersionRule.Inherited && listed.Contains(""));
        }

        return Worker.NewestVersion is not { } newest
            || queue.VersionRule is VersionRule.Inherited or VersionRule.Preferred
            || (queue.VersionRule == VersionRule.Lenient && newest == "")
            || VersionOrder.Compare(queue.Version, newest) <= 0;
    }

    private int LimitOf(WorkKind kind) => kind switch
    {
        WorkKind.Turn => Worker.MaxTurns,
        WorkKind.Activity => Worker.MaxActivities,
        _ => Worker.MaxEntities,
    };
}
