using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <param name="Limit">The limit.</param>
/// <param name="Running">The slots in use.</param>
/// <param name="Waiting">The items that wait for the limit or for a worker.</param>
internal sealed record LimitInfo(FlowLimit Limit, long Running, long Waiting);

internal sealed record LimitList(IReadOnlyList<LimitInfo> Limits) : QueryResult;

/// <summary>Lists the limits. It counts the waiting items on a reader's thread, so that no dispatch has to.</summary>
internal sealed record LimitsQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private static LimitList Read(IStoreReader rows)
    {
        List<FlowLimit> limits = [.. FlowLimit.All(rows)];
        var waiting = limits.ToDictionary(limit => limit.Id, _ => 0L);
        CountWaiting(rows, waiting, hasLanes: false);
        CountWaiting(rows, waiting, hasLanes: true);
        return new(limits.ConvertAll(limit => new LimitInfo(limit, LimitUsage.Load(rows, limit.Id, key: null).Running, waiting[limit.Id])));
    }

    /// <summary>Reads one item of each queue, and the keys of those queues that have a limit.</summary>
    private static void CountWaiting(IStoreReader rows, Dictionary<LimitId, long> waiting, bool hasLanes)
    {
        var table = hasLanes ? WorkflowTables.LaneItems : WorkflowTables.Queues;
        for (byte[] from = []; rows.Rows(table, from, []).FirstOrDefault().Value is { } itemKey;)
        {
            var first = WorkItem.Find(rows, itemKey)!;
            var queue = QueueName.Of(first);
            if (queue.HasLanes == hasLanes && LimitId.Of(first) is { } id && waiting.ContainsKey(id))
            {
                waiting[id] += rows.RowsWithPrefix(table, queue.Encode()).LongCount();
            }

            from = StoreKey.PrefixEnd(queue.Encode());
        }
    }
}
