using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

internal sealed record WorkflowInfo(
    string Id, string Name, string? Version, string ExecutionId, WorkflowStatus Status, long CreatedUnixMs, long UpdatedUnixMs)
{
    public long StartAtUnixMs { get; init; }

    /// <summary>0 until the instance ends.</summary>
    public long EndedUnixMs { get; init; }

    public string? ParentId { get; init; }

    /// <summary>How many of its work items wait for an operator.</summary>
    public int Parked { get; init; }

    public long HistoryEvents { get; init; }

    public long HistoryBytes { get; init; }

    public IReadOnlyDictionary<string, string>? Tags { get; init; }

    public WorkflowFailure? Failure { get; init; }

    /// <summary>Like the output and the custom status, null unless the query asks for payloads.</summary>
    public string? Input { get; init; }

    public string? Output { get; init; }

    public string? CustomStatus { get; init; }
}

internal sealed record WorkflowQuery(string Id, bool WithPayloads) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new WorkflowFound(new InfoReader(context.Store, WithPayloads).Find(Id)), null);
}

internal sealed record WorkflowFound(WorkflowInfo? Workflow) : QueryResult;

/// <summary>Lists instances: the newest first, or by ID if there is a prefix.</summary>
internal sealed record WorkflowsQuery(int Limit) : RuleQuery
{
    public WorkflowStatuses Statuses { get; init; } = WorkflowStatuses.All;

    public string? Name { get; init; }

    public string? IdPrefix { get; init; }

    /// <summary>All four bounds are inclusive.</summary>
    public long CreatedFromUnixMs { get; init; }

    public long CreatedToUnixMs { get; init; } = long.MaxValue;

    public long EndedFromUnixMs { get; init; }

    public long EndedToUnixMs { get; init; } = long.MaxValue;

    public bool WithPayloads { get; init; }

    /// <summary>The <see cref="WorkflowPage.Next"/> of the page before.</summary>
    public string? After { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => new InstanceListing(rows, this).Read()), null);
}

/// <summary>A page may be short or empty although more follow. Next is null after the last.</summary>
internal sealed record WorkflowPage(IReadOnlyList<WorkflowInfo> Workflows, string? Next) : QueryResult;

internal sealed record WorkflowHistoryQuery(string Id, long From = 0) : RuleQuery
{
    private const int PageBytes = 1 << 20;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        WorkflowRows.Instance(context.Store, Id) is { } instance
            ? (new DeferredResult(context.Store, rows => (Read(rows, instance), null)) { IsBrief = true }, null)
            : (null, WorkflowNames.NotFound(Id));

    private WorkflowHistory Read(IStoreReader rows, Instance instance)
    {
        var (events, next) = instance.History.Page(rows, Math.Max(0, From), PageBytes);
        return new($"{instance.ExecutionId}/{instance.Rewinds}", events, next) { ExecutionId = instance.ExecutionId };
    }
}

/// <summary>Pages fit together only if they have the same edition.</summary>
internal sealed record WorkflowHistory(string Edition, IReadOnlyList<WorkflowEvent> Events, long? Next) : QueryResult
{
    public string ExecutionId { get; init; } = "";
}

/// <summary>The parked items of one instance or entity, or of all if the ID is null.</summary>
internal sealed record ParkedWorkQuery(string? Id, int Limit) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private ParkedWork Read(IStoreReader rows) => new(
    [
        .. rows.RowsWithPrefix(WorkflowTables.Parked, Id is null ? [] : WorkflowTables.KeyOf(Id).Span).Take(Limit)
            .Select(row => WorkItem.Find(rows, row.Key)!)
            .Select(item => new ParkedItem(item.Key.Id, item.Kind, item.Name, item.Key.TaskId, item.Reason)),
    ]);
}

internal sealed record ParkedItem(string Id, WorkKind Kind, string Name, int TaskId, string Reason);

internal sealed record ParkedWork(IReadOnlyList<ParkedItem> Items) : QueryResult;

/// <summary>The instances whose status, custom status, execution or parked items have changed after a position.</summary>
internal sealed record WorkflowFeedQuery(long After, int Limit) : RuleQuery
{
    public bool WithPayloads { get; init; }

    /// <summary>The <see cref="WorkflowFeed.End"/> of the reader's page from position 0. Earlier purges are no gap.</summary>
    public long BeganAt { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private WorkflowFeed Read(IStoreReader rows)
    {
        var (totals, infos) = (new Totals(rows), new InfoReader(rows, WithPayloads));
        var hasGap = After > 0 && Math.Max(After, BeganAt) < totals.LastDroppedChange;
        List<WorkflowChange> changes = [];
        foreach (var row in rows.Rows(WorkflowTables.Feed, WorkflowTables.KeyOf(After + 1).Span.ToArray(), []))
        {
            if (changes.Count > 0 && (changes.Count >= Limit || infos.IsPageFull))
            {
                return new(changes, changes[^1].Number, hasGap) { End = totals.LastNumber };
            }

            var id = Encoding.UTF8.GetString(row.Value.AsSpan(1));
            changes.Add(new(new StoreKeyReader(row.Key).Number(), id, row.Value[0] == 0 ? infos.Find(id) : null));
        }

        return new(changes, totals.LastNumber, hasGap) { End = totals.LastNumber };
    }
}

/// <summary>The workflow is null if the instance was purged.</summary>
internal sealed record WorkflowChange(long Number, string Id, WorkflowInfo? Workflow);

/// <param name="Changes">In the order of their numbers.</param>
/// <param name="Position">Where the next query continues.</param>
/// <param name="HasGap">Whether the reader has missed purges, and must start again from position 0.</param>
internal sealed record WorkflowFeed(IReadOnlyList<WorkflowChange> Changes, long Position, bool HasGap) : QueryResult
{
    public long End { get; init; }
}
