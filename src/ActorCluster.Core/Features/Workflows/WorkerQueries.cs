using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

internal sealed record WorkflowCountsQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (WorkflowCounts.Of(context.Open<WorkflowStore>()), null);
}

internal sealed record WorkflowCounts(IReadOnlyDictionary<WorkflowStatus, long> ByStatus, long Parked, long Queued, int Leased, int Workers)
    : QueryResult
{
    public static WorkflowCounts Of(WorkflowStore workflows) => new(
        Enum.GetValues<WorkflowStatus>().ToDictionary(status => status, status => workflows.Totals.ByStatus[(int)status]),
        workflows.Totals.Parked,
        workflows.Totals.Queued,
        workflows.Work.Workers.Sum(worker => worker.Count),
        workflows.Work.Workers.Count(worker => !worker.Worker.IsClosed));
}

/// <summary>The workers at all nodes, and the work that none of them accepts.</summary>
internal sealed record WorkersQuery : RuleQuery
{
    private const int MaxUnserved = 100;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var work = context.Open<WorkflowStore>().Work;
        var unserved = work.Unserved.Select(queue => queue.Plain).Distinct()
            .OrderBy(queue => queue.Name, StringComparer.Ordinal).ThenBy(queue => queue.Version, StringComparer.Ordinal)
            .ThenBy(queue => queue.Kind);
        return (new WorkerList([.. work.Workers.Select(WorkerInfo.Of)], [.. unserved.Take(MaxUnserved)]), null);
    }
}

/// <summary>A worker, and how many items of each kind it holds.</summary>
internal sealed record WorkerInfo(Worker Worker, int Turns, int Activities, int Entities)
{
    public static WorkerInfo Of(WorkerSlots slots) =>
        new(slots.Worker, slots.Held(WorkKind.Turn), slots.Held(WorkKind.Activity), slots.Held(WorkKind.Entity));
}

internal sealed record WorkerList(IReadOnlyList<WorkerInfo> Workers, IReadOnlyList<QueueName> Unserved) : QueryResult;

/// <summary>What a node must know to propose <see cref="AdvanceWorkflows"/> and to look after workers.</summary>
internal sealed record WorkflowDutiesQuery(long KeepEndedMs) : RuleQuery
{
    /// <summary>Whether to list the items that workers hold.</summary>
    public bool WithLeases { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var workflows = context.Open<WorkflowStore>();
        var open = workflows.Work.Workers.Where(each => !each.Worker.IsClosed).ToList();
        var duties = new WorkflowDuties(
            WorkflowTimes.DueUnixMs(workflows, KeepEndedMs),
            [.. open.Select(each => each.Worker)],
            WorkflowCounts.Of(workflows),
            WithLeases ? [.. open.SelectMany(each => each.After(0))] : []);
        return (duties, null);
    }
}

/// <summary>The due time is <see cref="long.MaxValue"/> if nothing is due. Workers whose streams have ended are left out.</summary>
internal sealed record WorkflowDuties(long DueUnixMs, IReadOnlyList<Worker> Workers, WorkflowCounts Counts, IReadOnlyList<WorkItem> Leases)
    : QueryResult;

/// <summary>Which of a worker's attempts should stop, because nothing awaits their results any more.</summary>
internal sealed record UnwantedAttemptsQuery(IReadOnlyList<WorkToken> Attempts) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var work = context.Open<WorkflowStore>().Work;
        return (new UnwantedAttempts([.. Attempts.Where(token => !IsWanted(work.FindByAttempt(token)))]), null);

        bool IsWanted(WorkItem? item) => item is { State: not WorkState.GivenUp } && (item.IsRepeat
            || (WorkflowRows.Instance(context.Store, item.Key.Id) is { } instance && !instance.Status.IsEnded()));
    }
}

internal sealed record UnwantedAttempts(IReadOnlyList<WorkToken> Attempts) : QueryResult;

/// <summary>The items that a worker has been given after a lease, with all that it needs to run them.</summary>
/// <param name="Worker">The worker's ID.</param>
/// <param name="AfterLease">The last lease that the worker's stream has sent.</param>
/// <param name="StreamsHistory">Whether the worker can fetch a long history by itself.</param>
internal sealed record LeasedWorkQuery(long Worker, long AfterLease, bool StreamsHistory) : RuleQuery
{
    private const int MaxItems = 256;
    private const int PageBytes = 256 << 10;
    private const int StreamedFromBytes = 512 << 10;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (context.Open<WorkflowStore>().Work.FindWorker(Worker) is not { Worker.IsClosed: false } worker)
        {
            return (new LeasedWork([], HasMore: false) { IsGone = true }, null);
        }

        var empty = new LeasedWork([], HasMore: true) { IsRevised = WorkflowStore.IsRevisedIn(context) };
        var (items, bytes) = (new List<LeasedItem>(), 0L);
        foreach (var lease in worker.After(AfterLease))
        {
            var instance = lease.Kind == WorkKind.Turn ? WorkflowRows.Instance(context.Store, lease.Key.Id) : null;
            bytes += instance?.History.Bytes + instance?.Inbox.Bytes ?? 0;
            if (bytes > PageBytes || items.Count == MaxItems)
            {
                // A long history is read on another thread.
                return items.Count > 0
                    ? (empty with { Items = items }, null)
                    : (new DeferredResult(context.Store, rows => (empty with { Items = [Read(rows, lease, instance)] }, null))
                    {
                        IsBrief = true,
                    }, null);
            }

            items.Add(Read(context.Store, lease, instance));
            bytes += instance is null ? items[^1].New.Sum(each => each.Data?.Length ?? 0) + (items[^1].EntityState?.Length ?? 0) : 0;
        }

        return (empty with { Items = items, HasMore = false }, null);
    }

    private LeasedItem Read(IStoreReader rows, WorkItem lease, Instance? instance)
    {
        var (token, id) = (new WorkToken(Worker, lease.Number), lease.Key.Id);
        if (instance is not null)
        {
            List<WorkflowEvent> unread = [Turn.StartOf(lease), .. instance.Inbox.Peek(rows).Take(lease.Messages)];
            return new(token, lease.Kind, id, instance.ExecutionId, unread)
            {
                Past = StreamsHistory && instance.History.Bytes > StreamedFromBytes ? null : instance.History.Page(rows).Events,
                TraceSpan = instance.TraceSpan,
            };
        }

        if (lease.Kind == WorkKind.Activity)
        {
            return new(token, lease.Kind, id, lease.Key.ExecutionId, [rows.Payload(lease.Key.Encode())!]);
        }

        return new(token, lease.Kind, id, "", [.. WorkflowRows.Entity(rows, id)!.MailboxOf(lease.Lane).Peek(rows).Take(lease.Messages)])
        {
            EntityState = rows.Payload(id, PayloadSlot.EntityState)?.Data,
        };
    }
}

/// <summary>New has the unread events of a turn, the action of an activity, or the operations of an entity.</summary>
internal sealed record LeasedItem(WorkToken Token, WorkKind Kind, string Id, string ExecutionId, IReadOnlyList<WorkflowEvent> New)
{
    /// <summary>The history before a turn; null if the worker fetches it.</summary>
    public IReadOnlyList<WorkflowEvent>? Past { get; init; }

    public WorkflowEvent? TraceSpan { get; init; }

    public string? EntityState { get; init; }
}

internal sealed record LeasedWork(IReadOnlyList<LeasedItem> Items, bool HasMore) : QueryResult
{
    /// <summary>Whether the worker is not registered, or no longer.</summary>
    public bool IsGone { get; init; }

    /// <inheritdoc cref="WorkflowStore.IsRevisedIn"/>
    public bool IsRevised { get; init; }
}
