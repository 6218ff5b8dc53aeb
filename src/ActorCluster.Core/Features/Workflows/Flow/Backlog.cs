using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>All items that wait for a worker or a limit, and their order: by priority, then the keys in turn, then the oldest.</summary>
internal sealed class Backlog
{
    /// <summary>Bounds the cost of one dispatch when many keys have backlogs.</summary>
    private const int MaxYields = 8;

    /// <summary>Keys that yield or take their turn go to the back, behind the newest item. This covers those of two dispatches.</summary>
    private const int NewestAmong = (2 * (MaxYields + 1)) + 1;

    private readonly Totals _totals;
    private readonly KeyLanes _lanes;

    public Backlog(RuleContext context, Totals totals)
    {
        _totals = totals;
        Queues = new(context.Store);
        _lanes = new(context.Store, totals, Queues);
        Limits = new(context, _lanes);
    }

    public WorkQueues Queues { get; }

    public Limiter Limits { get; }

    /// <summary>False while the oldest item is always the next, so that <see cref="Next"/> is not needed.</summary>
    public bool IsControlled => Queues.HasKeysOrPriorities || (Limits.Count > 0 && Queues.Count > 0);

    /// <summary>
    /// The oldest first item that has no key, although its limit names a key or another priority; null if there is none. Work may arrive
    /// before its first worker has declared the limit, and must not pass it for that.
    /// </summary>
    public WorkItem? Unclassified => Limits.Count == 0 ? null : Queues.Fronts.Where(IsUnclassified).MinBy(front => front.Position)?.Item;

    public void Add(WorkItem queued)
    {
        _totals.Queued++;
        if (QueueName.Of(queued).HasLanes)
        {
            _lanes.Add(queued);
        }
        else
        {
            Queues.Add(queued, queued.Number);
        }
    }

    public void Remove(WorkItem queued)
    {
        _totals.Queued--;
        if (QueueName.Of(queued).HasLanes)
        {
            _lanes.Remove(queued);
            return;
        }

        var wasFirst = Queues.Remove(queued, queued.Number);
        if (wasFirst && Queues.HasKeysOrPriorities)
        {
            // Work without keys takes turns with the keys, although it has waited longer.
            Queues.SetPosition(QueueName.Of(queued), _totals.NextNumber());
        }
    }

    /// <summary>The item that is next among those that their limits allow; null if there is none.</summary>
    /// <param name="hasRoom">Whether a worker can take an item of a queue now.</param>
    public WorkItem? Next(Func<QueueName, bool> hasRoom)
    {
        var yields = 0;
        while (Best(hasRoom) is { Item: var item } front)
        {
            if (!front.Queue.HasLanes)
            {
                return item;
            }

            if (Limits.HoldOf(item) is not null)
            {
                Limits.HoldLaneOf(item);
            }
            else if (yields++ == MaxYields || !_lanes.TryYield(item))
            {
                return item;
            }
        }

        return null;
    }

    /// <summary>
    /// The newest item of a first one's queue that its limit allows. Only the oldest item of each key stands in the queue, so the work of
    /// one key keeps its order.
    /// </summary>
    public WorkItem NewestBehind(WorkItem first) => Queues.LastOf(QueueName.Of(first), NewestAmong)
        .Where(item => Limits.HoldOf(item) is null && !IsUnclassified(item)).Append(first).MaxBy(item => item.Number)!;

    private static bool IsBefore(QueueFront one, QueueFront? other) => other is null
        || one.Queue.Priority > other.Queue.Priority
        || (one.Queue.Priority == other.Queue.Priority && one.Position < other.Position);

    private bool IsUnclassified(QueueFront front) => IsUnclassified(front.Item);

    private bool IsUnclassified(WorkItem item) => item is { IsReclassified: false, Flow.Key: "" }
        && Limits.Find(item)?.Effective is { } limit
        && (!string.IsNullOrEmpty(limit.KeyFrom) || (limit.Priority is { } priority && priority != item.Flow.Priority));

    private QueueFront? Best(Func<QueueName, bool> hasRoom)
    {
        var keyed = Best(hasRoom, hasLanes: true);
        if (Best(hasRoom, hasLanes: false) is not { } plain)
        {
            return keyed;
        }

        return IsBefore(plain with { Position = Math.Max(plain.Position, plain.Item.PositionAmongKeys) }, keyed) ? plain : keyed;
    }

    private QueueFront? Best(Func<QueueName, bool> hasRoom, bool hasLanes)
    {
        QueueFront? best = null;
        foreach (var front in Queues.Fronts)
        {
            var isBetter = front.Queue.HasLanes == hasLanes && IsBefore(front, best);
            if (isBetter && hasRoom(front.Queue) && !IsUnclassified(front) && !Limits.HoldsQueueOf(front.Item))
            {
                best = front;
            }
        }

        return best;
    }
}
