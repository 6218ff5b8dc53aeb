using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>
/// Finds the parents that hold the slots which their descendants wait for. A pool is the slots of one limit, or of one of its keys. It is
/// stuck if it is filled by instances that each await a descendant which needs a slot of a stuck pool.
/// <code>
/// 2 at once:   two parents, each with a pending child   →   stuck        one parent, a running and a pending child   →   not stuck
/// </code>
/// </summary>
internal sealed class SlotDeadlocks(IStoreReader rows)
{
    /// <summary>By ID: the full pools that an instance or its awaited descendants wait for.</summary>
    private readonly Dictionary<string, HashSet<Pool>> _needs = [];

    /// <summary>Those of these instances that hold a slot of a full pool.</summary>
    private readonly HashSet<(Pool Pool, string Id)> _holders = [];

    private Dictionary<LimitId, LimitSettings> Limits => field ??= FlowLimit.All(rows).ToDictionary(one => one.Id, one => one.Effective);

    /// <summary>The search reads all children that have not ended, so it runs once, and only for a parent in a full pool.</summary>
    private HashSet<Pool> Stuck => field ??= FindStuck();

    public bool Blocks(Instance parent, string child) => parent.HoldsSlot
        && FullPools(parent.Name, parent.Flow.Key).Exists(pool => Stuck.Contains(pool))
        && _needs.TryGetValue(child, out var needed) && Stuck.Overlaps(needed);

    private HashSet<Pool> FindStuck()
    {
        foreach (var id in Descendants.All(rows))
        {
            if (WorkItem.Find(rows, WorkKey.TurnOf(id).Encode()) is { NeedsSlot: true, State: WorkState.Queued } turn)
            {
                FullPools(turn.Name, turn.Flow.Key).ForEach(pool => AddNeed(id, pool));
            }
        }

        // A pool that can free a slot lets the holders of other pools finish, so this repeats until none drops out.
        var holders = _holders.ToLookup(each => each.Pool, each => each.Id);
        var stuck = holders.Select(each => each.Key).ToHashSet();
        while (stuck.Where(CanFreeSlot).ToList() is [_, ..] moving)
        {
            stuck.ExceptWith(moving);
        }

        return stuck;

        bool CanFreeSlot(Pool pool) => holders[pool].Count(id => stuck.Overlaps(_needs[id])) < pool.Size;
    }

    private void AddNeed(string id, Pool pool)
    {
        for (var instance = WorkflowRows.Instance(rows, id); instance is not null; instance = AwaitingParentOf(instance))
        {
            if (_needs.TryAdd(instance.Id, []) && instance.HoldsSlot)
            {
                _holders.UnionWith(FullPools(instance.Name, instance.Flow.Key).Select(held => (held, instance.Id)));
            }

            if (!_needs[instance.Id].Add(pool))
            {
                return;
            }
        }
    }

    private Instance? AwaitingParentOf(Instance child) =>
        child.Parent is { } link && WorkItem.Find(rows, new WorkKey(link.Id, link.ExecutionId, link.TaskId).Encode()) is not null
            ? WorkflowRows.Instance(rows, link.Id)
            : null;

    private List<Pool> FullPools(string workflow, string key)
    {
        var id = LimitId.Of(WorkKind.Turn, workflow);
        var limit = Limits.GetValueOrDefault(id, LimitSettings.None);
        List<Pool> pools = [new(id, Key: null, limit.MaxConcurrent ?? 0), new(id, key, limit.MaxConcurrentPerKey ?? 0)];
        return pools.FindAll(pool => pool.Size > 0 && LimitUsage.Load(rows, id, pool.Key).Running >= pool.Size);
    }

    private readonly record struct Pool(LimitId Limit, string? Key, int Size);
}
