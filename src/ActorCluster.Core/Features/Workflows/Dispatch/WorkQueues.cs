using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>All that decides whether a worker takes an item.</summary>
internal readonly record struct QueueName(WorkKind Kind, string Name, string Version, bool IsSuspect)
{
    private const byte HasOptionalParts = 2;

    public string Hub { get; init; } = "";

    public VersionRule VersionRule { get; init; }

    public bool RunsAlone { get; init; }

    /// <summary>The name without what lost attempts add to it.</summary>
    internal QueueName Plain => this with { IsSuspect = false, RunsAlone = false };

    public static QueueName Of(WorkItem item) => new(item.Kind, item.Name, item.Version, item.IsSuspect)
    {
        Hub = item.Hub,
        VersionRule = item.VersionRule,
        RunsAlone = item.RunsAlone,
    };

    /// <summary>No key is the prefix of another.</summary>
    public StoreKey Encode()
    {
        var hasOptionalParts = Hub != "" || VersionRule != VersionRule.Lenient || RunsAlone;
        var flags = (byte)((IsSuspect ? 1 : 0) | (hasOptionalParts ? HasOptionalParts : 0));
        var key = new StoreKey().Raw([(byte)Kind, flags]).Text(Name).Text(Version);
        return hasOptionalParts ? key.Text(Hub).Raw([(byte)VersionRule, RunsAlone ? (byte)1 : (byte)0]) : key;
    }
}

/// <summary>The items that wait for a worker, on disk. Only the first item of each queue is in memory.</summary>
internal sealed class WorkQueues
{
    private readonly IStore _store;
    private readonly Dictionary<QueueName, WorkItem> _firsts = [];

    public WorkQueues(IStore store)
    {
        _store = store;
        for (byte[] from = []; FirstIn(from, []) is { } first;)
        {
            _firsts[QueueName.Of(first)] = first;
            from = StoreKey.PrefixEnd(QueueName.Of(first).Encode());
        }
    }

    public int Count => _firsts.Count;

    /// <summary>The queues that have items.</summary>
    public IEnumerable<QueueName> Names => _firsts.Keys;

    /// <summary>The item of each queue that has waited longest.</summary>
    public IEnumerable<WorkItem> Firsts => _firsts.Values;

    /// <summary>The first items of the queues whose items run alone, oldest first.</summary>
    public List<WorkItem> Loners()
    {
        List<WorkItem> loners = [];
        foreach (var first in _firsts.Values)
        {
            if (first.RunsAlone)
            {
                loners.Add(first);
            }
        }

        loners.Sort((one, other) => one.Number.CompareTo(other.Number));
        return loners;
    }

    public void Add(WorkItem queued)
    {
        var name = QueueName.Of(queued);
        _store.Put(WorkflowTables.Queues, name.Encode().Number(queued.Number), queued.Key.Encode());
        _firsts.TryAdd(name, queued);
    }

    public void Remove(WorkItem queued)
    {
        var name = QueueName.Of(queued);
        _store.Delete(WorkflowTables.Queues, name.Encode().Number(queued.Number));
        if (_firsts[name].Number != queued.Number)
        {
            return;
        }

        if (FirstIn(name.Encode().Number(queued.Number + 1), StoreKey.PrefixEnd(name.Encode())) is { } next)
        {
            _firsts[name] = next;
        }
        else
        {
            _firsts.Remove(name);
        }
    }

    /// <summary>The item that has waited longest among those that the worker can take now.</summary>
    public WorkItem? NextFor(WorkerSlots worker, Func<WorkerSlots, QueueName, bool> canTake)
    {
        WorkItem? oldest = null;
        foreach (var (name, first) in _firsts)
        {
            if ((oldest is null || first.Number < oldest.Number) && canTake(worker, name))
            {
                oldest = first;
            }
        }

        return oldest;
    }

    private WorkItem? FirstIn(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        using var cursor = _store.Scan(WorkflowTables.Queues, from, to);
        return cursor.MoveNext() ? WorkItem.Find(_store, cursor.Value) : null;
    }
}
