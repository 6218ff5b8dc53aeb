using ActorCluster.Core.Audit;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Timelines;

/// <summary>The audit records that may concern one item of a timeline.</summary>
internal sealed record ActionFilter(IReadOnlyList<string> Actions, IReadOnlyList<string> Targets, long SinceUnixMs)
{
    public bool Matches(AuditRecord record) =>
        Targets.Contains(record.Change.Target) && Actions.Contains(record.Change.Action) && record.Id.AtUnixMs >= SinceUnixMs;
}

/// <summary>Finds the changes that any of the filters matches, the oldest first. It reads each action's records once.</summary>
internal sealed record OperatorActionsQuery(IReadOnlyList<ActionFilter> Filters) : RuleQuery
{
    private const int MaxScannedPerAction = 5000;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private OperatorActions Read(IStoreReader rows)
    {
        var found =
            from filter in Filters
            from action in filter.Actions
            group filter by action into filters
            from record in AuditTable.LatestOf(rows, filters.Key, filters.Min(each => each.SinceUnixMs)).Take(MaxScannedPerAction)
            where record.Outcome == AuditOutcome.Succeeded && filters.Any(each => each.Matches(record))
            orderby record.Id.AtUnixMs, record.Id.Number
            select record;
        return new([.. found]);
    }
}

internal sealed record OperatorActions(IReadOnlyList<AuditRecord> Records) : QueryResult;
