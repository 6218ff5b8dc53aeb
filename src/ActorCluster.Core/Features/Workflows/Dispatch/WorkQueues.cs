using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>All that decides whether a worker takes an item.</summary>
internal readonly record struct QueueName(WorkKind Kind, string Name, string Version, bool IsSuspect)
{
    private const byte HasOptionalParts = 2;
    private const byte HasFlowParts = 4;
    private const byte OfRetries = 8;
    private const byte OfFallbacks = 16;

    public string Hub { get; init; } = "";

    public VersionRule VersionRule { get; init; }

    public bool RunsAlone { get; init; }

    public int Priority { get; init; }

    /// <summary>Whether its items have keys. See <see cref="Flow.KeyLanes"/>.</summary>
    public bool HasLanes { get; init; }

    public bool NeedsSlot { get; init; }

    public bool IsRetry { get; init; }

    public bool MayFallBack { get; init; }

    /// <summary>The parts of the name that an operator sees.</summary>
    internal QueueName Plain => new(Kind, Name, Version, IsSuspect: false) { Hub = Hub };

    public static QueueName Of(WorkItem item) => new(item.Kind, item.Name, item.Version, item.IsSuspect)
    {
        Hub = item.Hub,
        VersionRule = item.VersionRule,
        RunsAlone = item.RunsAlone,
        Priority = item.Flow.Priority,
        HasLanes = item.Flow.Key != "" && !item.RunsAlone,
        NeedsSlot = item.NeedsSlot,
        IsRetry = item.IsRetry,
        MayFallBack = item.MayFallBack,
    };

    /// <summary>No key is the prefix of another.</summary>
    public StoreKey Encode()
    {
        var hasOptionalParts = Hub != "" || VersionRule != VersionRule.Lenient || RunsAlone;
        var hasFlowParts = Priority != 0 || HasLanes || NeedsSlot;
        var flags = (byte)((IsSuspect ? 1 : 0) | (hasOptionalParts ? HasOptionalParts : 0) | (hasFlowParts ? HasFlowParts : 0));
        flags |= (byte)((IsRetry ? OfRetries : 0) | (MayFallBack ? OfFallbacks : 0));
        var key = new StoreKey().Raw([(byte)Kind, flags]).Text(Name).Text(Version);
        key = hasFlowParts ? key.Raw([(byte)Priority, HasLanes ? (byte)1 : (byte)0, NeedsSlot ? (byte)1 : (byte)0]) : key;
        return hasOptionalParts ? key.Text(Hub).Raw([(byte)VersionRule, RunsAlone ? (byte)1 : (byte)0]) : key;
    }
}

/// <summary>The first item of a queue. A lower position has joined its queue earlier.</summary>
internal sealed record QueueFront(QueueName Queue, long Position, WorkItem Item);

/// <summary>The items that wait for a worker, on disk. Only the first item of each queue is in memory.</summary>
internal sealed class WorkQueues
{
    private readonly IStore _store;
    private readonly Dictionary<QueueName, QueueFront> _fronts = [];
    private int _withKeysOrPriorities;

    public WorkQueues(IStore store)
    {
        _store = store;
        for (byte[] from = []; FirstIn(from, []) is { } first;)
        {
            Open(first);
            from = StoreKey.PrefixEnd(first.Queue.Encode());
        }
    }

    public int Count => _fronts.Count;

    public bool HasKeysOrPriorities => _withKeysOrPriorities > 0;

    /// <summary>The queues that have items.</summary>
    public IEnumerable<QueueName> Names => _fronts.Keys;

    public IEnumerable<QueueFront> Fronts => _fronts.Values;

    /// <summary>The first items of the queues whose items run alone, oldest first.</summary>
    public List<WorkItem> Loners()
    {
        List<WorkItem> loners = [];
        foreach (var front in _fronts.Values)
        {
            if (front.Item.RunsAlone)
            {
                loners.Add(front.Item);
            }
        }

        loners.Sort((one, other) => one.Number.CompareTo(other.Number));
        return loners;
    }

    /// <summary>The position must be above all earlier ones.</summary>
    public void Add(WorkItem queued, long position)
    {
        var name = QueueName.Of(queued);
        _store.Put(WorkflowTables.Queues, name.Encode().Number(position), queued.Key.Encode());
        if (!_fronts.ContainsKey(name))
        {
            Open(new(name, position, queued));
        }
    }

    /// <summary>Returns whether the item was the first.</summary>
    public bool Remove(WorkItem queued, long position)
    {
        var name = QueueName.Of(queued);
        _store.Delete(WorkflowTables.Queues, name.Encode().Number(position));
        if (_fronts[name].Position != position)
        {
            return false;
        }

        if (FirstIn(name.Encode().Number(position + 1), StoreKey.PrefixEnd(name.Encode())) is { } next)
        {
            _fronts[name] = next;
        }
        else
        {
            _fronts.Remove(name);
            _withKeysOrPriorities -= IsOrdinary(name) ? 0 : 1;
        }

        return true;
    }

    /// <summary>Sets the <see cref="WorkItem.PositionAmongKeys"/> of a queue's first item, if it has one.</summary>
    public void SetPosition(QueueName name, long position)
    {
        if (_fronts.TryGetValue(name, out var front))
        {
            var first = front.Item with { PositionAmongKeys = position };
            _fronts[name] = front with { Item = first };
            _store.Put(WorkflowTables.Work, first.Key.Encode(), WorkItemCoding.Encode(first).Span);
        }
    }

    /// <summary>The item that has waited longest among those that the worker can take now.</summary>
    public WorkItem? NextFor(WorkerSlots worker, Func<WorkerSlots, QueueName, bool> canTake)
    {
        QueueFront? oldest = null;
        foreach (var front in _fronts.Values)
        {
            if ((oldest is null || front.Position < oldest.Position) && canTake(worker, front.Queue))
            {
                oldest = front;
            }
        }

        return oldest?.Item;
    }

    /// <summary>The items at the back of a queue.</summary>
    public List<WorkItem> LastOf(QueueName name, int count)
    {
        List<WorkItem> items = [];
        using var cursor = _store.Scan(WorkflowTables.Queues, name.Encode(), StoreKey.PrefixEnd(name.Encode()), isDescending: true);
        while (items.Count < count && cursor.MoveNext())
        {
            items.Add(WorkItem.Find(_store, cursor.Value)!);
        }

        return items;
    }

    private static bool IsOrdinary(QueueName name) => name is { HasLanes: false, Priority: 0 };

    private void Open(QueueFront front)
    {
        _fronts[front.Queue] = front;
        _withKeysOrPriorities += IsOrdinary(front.Queue) ? 0 : 1;
    }

    private QueueFront? FirstIn(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        using var cursor = _store.Scan(WorkflowTables.Queues, from, to);
        return cursor.MoveNext() && WorkItem.Find(_store, cursor.Value) is { } item
            ? new(QueueName.Of(item), new StoreKeyReader(cursor.Key[^sizeof(long)..]).Number(), item)
            : null;
    }
}
