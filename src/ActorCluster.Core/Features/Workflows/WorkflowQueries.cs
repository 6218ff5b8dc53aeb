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

    /// <summary>The task hub under which it was started; empty for none.</summary>
    public string Hub { get; init; } = "";

    /// <summary>Whether it was canceled, and has not ended yet.</summary>
    public bool IsCanceling { get; init; }

    /// <summary>The steps after a cancel. Null unless it was canceled, and the query asks for this one instance's waits.</summary>
    public IReadOnlyList<string>? AfterCancel { get; init; }

    /// <summary>The signals that it had not taken at its end. Null if there are none, or the query asks for no payloads.</summary>
    public IReadOnlyList<string>? DroppedSignals { get; init; }

    /// <summary>The most serious first. Empty unless the query asks for waits.</summary>
    public IReadOnlyList<Wait> Waits { get; init; } = [];

    /// <summary>How many waits it has, with those that are not shown.</summary>
    public long WaitCount { get; init; }

    /// <summary>Why it cannot be rewound, if the query asks for that.</summary>
    public string? RewindObstacle { get; init; }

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
    /// <summary>Null to leave out what the instance waits for. Finding that may take its whole history.</summary>
    public WaitDepth? Waits { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (Waits is null ? Read(context.Store) : new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private WorkflowFound Read(IStoreReader rows) => new(new InfoReader(rows, WithPayloads) { Depth = Waits }.Find(Id));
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

    /// <summary>Null to leave out what the instances wait for. The next three filters need it.</summary>
    public WaitDepth? Waits { get; init; }

    /// <summary>Only instances that have a wait with one of these problems.</summary>
    public IReadOnlyList<WaitProblem>? Problems { get; init; }

    /// <summary>Only instances that wait for an activity with this name, or for its retry.</summary>
    public string? Activity { get; init; }

    /// <summary>Only instances that have a wait that began at this time or earlier.</summary>
    public long? WaitingSinceUnixMs { get; init; }

    /// <summary>Only instances that have all these tags. A null value matches any.</summary>
    public IReadOnlyList<(string Name, string? Value)> Tags { get; init; } = [];

    /// <summary>Whether a page has only <see cref="WorkflowPage.Counts"/>.</summary>
    public bool OnlyCounts { get; init; }

    public bool FiltersByWaits => Problems is not null || Activity is not null || WaitingSinceUnixMs is not null;

    public bool WithRewindObstacles { get; init; }

    /// <summary>The <see cref="WorkflowPage.Next"/> of the page before.</summary>
    public string? After { get; init; }

    public bool Selects(Wait wait) => (Problems is null || (wait.Problem is { } problem && Problems.Contains(problem)))
        && (WaitingSinceUnixMs is null || (wait.SinceUnixMs > 0 && wait.SinceUnixMs <= WaitingSinceUnixMs))
        && (Activity is null || Activity.Equals(wait.Activity, StringComparison.OrdinalIgnoreCase));

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => new InstanceListing(rows, this).Read()), null);
}

/// <summary>A page may be short or empty although more follow. Next is null after the last.</summary>
internal sealed record WorkflowPage(IReadOnlyList<WorkflowInfo> Workflows, string? Next) : QueryResult
{
    /// <summary>The page's instances by status, if the query asks only for counts.</summary>
    public Dictionary<WorkflowStatus, long> Counts { get; init; } = [];
}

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
        return new($"{instance.ExecutionId}/{instance.Rewinds}", events, next)
        {
            ExecutionId = instance.ExecutionId,
            Defaults = instance.Defaults,
            IsRewinding = instance.Rewinds > 0 && (instance.Inbox.Count > 0 || instance.Status == WorkflowStatus.Terminated),
        };
    }
}

/// <summary>Pages fit together only if they have the same edition.</summary>
internal sealed record WorkflowHistory(string Edition, IReadOnlyList<WorkflowEvent> Events, long? Next) : QueryResult
{
    public string ExecutionId { get; init; } = "";

    /// <inheritdoc cref="Instance.Defaults"/>
    public int Defaults { get; init; }

    /// <summary>Whether a rewind may have removed actions that no turn has recorded again.</summary>
    public bool IsRewinding { get; init; }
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
