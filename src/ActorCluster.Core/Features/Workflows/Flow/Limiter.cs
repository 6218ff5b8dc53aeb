using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>
/// Grants and takes back the slots of limits. An activity holds a slot for one attempt, and an instance from its first lease to its end.
/// Only the limits are in memory, because users have any number of keys.
/// </summary>
internal sealed class Limiter(RuleContext context, KeyLanes lanes)
{
    public const int MaxLimits = 1000;

    /// <summary>Bounds the time for which one entry holds up the others.</summary>
    private const int UsagesPerEntry = 1000;

    /// <summary>The due time of the timer that goes on with <see cref="Review"/>.</summary>
    private const long AtOnce = 0;

    private readonly Dictionary<LimitId, FlowLimit> _limits = FlowLimit.All(context.Store).ToDictionary(limit => limit.Id);
    private readonly TimerQueue _timers = new(context.Store, WorkflowTables.LimitTimers);

    public int Count => _limits.Count;

    public long DueUnixMs => _timers.NextDueUnixMs ?? long.MaxValue;

    private IStore Store => context.Store;

    public FlowLimit? Find(WorkKind kind, string name) => Count == 0 ? null : _limits.GetValueOrDefault(LimitId.Of(kind, name));

    public FlowLimit? Find(WorkItem item) => Count > 0 && LimitId.Of(item) is { } id ? _limits.GetValueOrDefault(id) : null;

    /// <summary>Null if the item may begin now.</summary>
    public LimitHold? HoldOf(WorkItem item) => Find(item)?.HoldOf(Store, item.Flow.Key, context.NowUnixMs);

    /// <summary>Whether no item of a queue may begin. In a queue of lanes, the first item's key does not speak for the others.</summary>
    public bool HoldsQueueOf(WorkItem first) =>
        (QueueName.Of(first).HasLanes ? Find(first)?.HoldOfAll(Store, context.NowUnixMs) : HoldOf(first)) is not null;

    /// <summary>Takes the lane of an item whose key has no room out of its queue, until the key has room.</summary>
    public void HoldLaneOf(WorkItem first)
    {
        var usage = LimitUsage.Load(Store, LimitId.Of(first.Kind, first.Name), first.Flow.Key);
        var lane = lanes.Hold(first);
        if (!usage.HeldLanes.Exists(held => held.SequenceEqual(lane)))
        {
            usage.HeldLanes.Add(lane);
        }

        Save(usage);
    }

    /// <summary>Returns false if the item has no limit, and so holds no slot.</summary>
    public bool Grant(WorkItem item)
    {
        if (Find(item) is not { } limit)
        {
            return false;
        }

        foreach (var usage in UsagesOf(limit.Id, item.Flow.Key))
        {
            WorkflowInvariants.CheckGrant(item, limit.IsPaused ? LimitHold.Pause : usage.HoldBy(limit.Effective, context.NowUnixMs));
            usage.Grant(limit.Effective, context.NowUnixMs);
            Save(usage);
        }

        return true;
    }

    /// <summary>Counts an attempt that has begun before its limit was set.</summary>
    public void Adopt(WorkItem attempt) => AddRunning(LimitId.Of(attempt.Kind, attempt.Name), attempt.Flow.Key, 1);

    /// <summary>The limit may have been removed since the grant.</summary>
    public void Release(WorkKind kind, string name, string key) => AddRunning(LimitId.Of(kind, name), key, -1);

    public void Put(FlowLimit limit)
    {
        var key = limit.Id.Encode().Span.ToArray();
        if (limit.IsEmpty)
        {
            _limits.Remove(limit.Id);
            Store.Delete(WorkflowTables.Limits, key);
        }
        else
        {
            _limits[limit.Id] = limit;
            Store.Put(WorkflowTables.Limits, key, limit.Encode().Span);
        }

        Review(key, from: key);
    }

    /// <summary>Returns how many timers were due.</summary>
    public int Advance()
    {
        var due = _timers.Due(context.NowUnixMs, UsagesPerEntry);
        if (due is [{ DueUnixMs: AtOnce } review, ..])
        {
            Review(review.Id, from: review.Value);
            return 1;
        }

        due.ForEach(timer => Save(LimitUsage.Load(Store, timer.Id)));
        return due.Count;
    }

    /// <summary>Grants from a wrong, later time must not hold work back until then.</summary>
    public void MoveBackTo(long unixMs)
    {
        foreach (var timer in _timers.From(unixMs + 1, []))
        {
            var usage = LimitUsage.Load(Store, timer.Id);
            usage.MoveBackTo(unixMs);
            Save(usage);
        }
    }

    private LimitUsage[] UsagesOf(LimitId limit, string key) =>
        [LimitUsage.Load(Store, limit, key: null), LimitUsage.Load(Store, limit, key)];

    private void AddRunning(LimitId limit, string key, int count)
    {
        foreach (var usage in UsagesOf(limit, key))
        {
            usage.Running += count;
            Save(usage);
        }
    }

    /// <summary>Applies a changed limit to a page of its usages, and leaves the rest to the next entry.</summary>
    private void Review(byte[] limit, byte[] from)
    {
        var rows = Store.Rows(WorkflowTables.LimitUsage, from, StoreKey.PrefixEnd(limit)).Take(UsagesPerEntry + 1).ToList();
        foreach (var row in rows.Take(UsagesPerEntry))
        {
            Save(LimitUsage.Load(Store, row.Key));
        }

        _timers.Remove(AtOnce, limit);
        if (rows.Count > UsagesPerEntry)
        {
            _timers.Add(AtOnce, limit, rows[^1].Key);
            context.Notify(new WorkflowsDue(context.NowUnixMs));
        }
    }

    /// <summary>Also returns the held lanes to their queues if there is room, and moves the usage's timer.</summary>
    private void Save(LimitUsage usage)
    {
        var settings = _limits.GetValueOrDefault(usage.Limit)?.Effective ?? LimitSettings.None;
        if (usage.HoldBy(settings, context.NowUnixMs) is null)
        {
            usage.HeldLanes.ForEach(lanes.Wake);
            usage.HeldLanes.Clear();
        }

        var earlierDue = usage.DueUnixMs;
        usage.Reschedule(settings, context.NowUnixMs);
        usage.Save(Store);
        if (earlierDue != usage.DueUnixMs && earlierDue != 0)
        {
            _timers.Remove(earlierDue, usage.RowKey);
        }

        if (earlierDue != usage.DueUnixMs && usage.DueUnixMs != 0)
        {
            _timers.Add(usage.DueUnixMs, usage.RowKey);
            context.Notify(new WorkflowsDue(usage.DueUnixMs));
        }
    }
}
