using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>The items that a worker has been given after a lease, with all that it needs to run them.</summary>
/// <param name="Worker">The worker's ID.</param>
/// <param name="AfterLease">The last lease that the worker's stream has sent.</param>
/// <param name="StreamsHistory">Whether the worker can fetch a long history by itself.</param>
internal sealed record LeasedWorkQuery(long Worker, long AfterLease, bool StreamsHistory) : RuleQuery
{
    private const int MaxItems = 256;
    private const int PageBytes = 256 << 10;
    private const int StreamedFromBytes = 512 << 10;

    /// <summary>Set for a worker that keeps histories and runs early turns. It must not change until the query has its result.</summary>
    public KeptHistories? Kept { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var work = context.Open<WorkflowStore>().Work;
        if (work.FindWorker(Worker) is not { Worker.IsClosed: false } worker)
        {
            return (new LeasedWork([], HasMore: false) { IsGone = true }, null);
        }

        var empty = new LeasedWork([], HasMore: true) { Unsent = work.Overruns.After(Worker, AfterLease) };
        var registered = worker.Worker;
        List<LeasedItem> items = [];
        var bytes = 0L;
        foreach (var lease in worker.After(AfterLease))
        {
            var instance = InstanceToReplay(context, lease, worker);
            bytes += instance is null ? 0 : instance.History.Bytes - (KeptOf(instance)?.Bytes ?? 0) + instance.Inbox.Bytes;
            if (bytes > PageBytes || items.Count == MaxItems)
            {
                // A long history is read on another thread.
                return items.Count > 0
                    ? (empty with { Items = items }, null)
                    : (new DeferredResult(context.Store, rows => (empty with { Items = [Read(rows, lease, instance, registered)] }, null))
                    {
                        IsBrief = true,
                    }, null);
            }

            var item = Read(context.Store, lease, instance, registered);
            items.Add(item);
            bytes += item.Kind == WorkKind.Turn ? 0 : item.New.Sum(each => each.Data?.Length ?? 0) + (item.EntityState?.Length ?? 0);
        }

        return (empty with { Items = items, HasMore = false }, null);
    }

    /// <summary>The instance of a turn, or of an activity that an early turn may follow.</summary>
    private Instance? InstanceToReplay(RuleContext context, WorkItem lease, WorkerSlots worker) => lease.Kind switch
    {
        WorkKind.Turn => WorkflowRows.Instance(context.Store, lease.Key.Id),
        WorkKind.Activity when Kept is not null
            && WorkflowRows.Instance(context.Store, lease.Key.Id) is { } instance
            && EarlyTurn.MayFollow(lease, instance, worker) => instance,
        _ => null,
    };

    /// <summary>A worker finds such waits in the history of the turn's own message.</summary>
    private static bool WaitsForState(IStoreReader rows, Instance instance) => instance.HasWaits
        && rows.RowsWithPrefix(WorkflowTables.Work, WorkflowTables.KeyOf(instance.Id))
            .Any(row => WorkItem.Decode(row.Key, row.Value).Kind == WorkKind.Wait);

    private HistoryMark? KeptOf(Instance instance) => Kept?.PrefixOf(instance.Id, HistoryMark.Of(instance));

    private LeasedItem Read(IStoreReader rows, WorkItem lease, Instance? instance, Worker worker)
    {
        var id = lease.Key.Id;
        switch (lease.Kind)
        {
            case WorkKind.Turn:
                return ReadTurn(rows, lease, instance!, worker);
            case WorkKind.Activity:
                return new(lease.Token, lease.Kind, id, lease.Key.ExecutionId, [rows.Payload(lease.Key.Encode())!])
                {
                    NextTurn = instance is null ? null : ReadTurn(rows, lease, instance, worker),
                    Defaults = (instance ?? (worker.Defaults == 0 ? null : WorkflowRows.Instance(rows, id)))?.Defaults ?? 0,
                };
            default:
                var operations = WorkflowRows.Entity(rows, id)!.MailboxOf(lease.Lane).Peek(rows).Take(lease.Messages);
                return new(lease.Token, lease.Kind, id, "", [.. operations])
                {
                    EntityState = rows.Payload(id, PayloadSlot.EntityState)?.Data,
                };
        }
    }

    private LeasedItem ReadTurn(IStoreReader rows, WorkItem lease, Instance instance, Worker worker)
    {
        var kept = KeptOf(instance);

        // A worker that keeps histories looks for a cancellation and for unreadable signals in the history before the SDK gets the turn.
        // If its defaults are later than the instance's, it must also know which values are the instance's.
        var defaults = instance.DefaultsOn(worker, id => WorkflowRows.Instance(rows, id));
        var isSearched = instance.Cancel != CancelStage.None || !new EarlierInstanceRules(defaults).HasUnwatchedCode;
        var mayStream = StreamsHistory && (Kept is null || (!isSearched && defaults >= worker.Defaults));
        var isStreamed = mayStream && instance.History.Bytes - (kept?.Bytes ?? 0) > StreamedFromBytes && !WaitsForState(rows, instance);
        List<WorkflowEvent> unread = [Turn.StartOf(lease), .. instance.Inbox.Peek(rows).Take(lease.Messages)];
        return new(lease.Token, WorkKind.Turn, instance.Id, instance.ExecutionId, unread)
        {
            Past = isStreamed ? null : instance.History.Page(rows, from: kept?.Chunks ?? 0).Events,
            ExtendsKept = kept is not null && !isStreamed,
            History = HistoryMark.Of(instance),
            TraceSpan = instance.TraceSpan,
            Defaults = defaults,
        };
    }
}

/// <summary>New has the unread events of a turn, the action of an activity, or the operations of an entity.</summary>
internal sealed record LeasedItem(WorkToken Token, WorkKind Kind, string Id, string ExecutionId, IReadOnlyList<WorkflowEvent> New)
{
    /// <summary>The history before a turn; null if the worker fetches it.</summary>
    public IReadOnlyList<WorkflowEvent>? Past { get; init; }

    /// <summary>Whether <see cref="Past"/> has only the events after those that the worker keeps.</summary>
    public bool ExtendsKept { get; init; }

    /// <summary>Identifies the whole history before a turn.</summary>
    public HistoryMark? History { get; init; }

    /// <summary>For an activity: the <see cref="EarlyTurn"/> that may follow it, which lacks only the result.</summary>
    public LeasedItem? NextTurn { get; init; }

    public WorkflowEvent? TraceSpan { get; init; }

    public string? EntityState { get; init; }

    /// <inheritdoc cref="Instance.Defaults"/>
    public int Defaults { get; init; }
}

internal sealed record LeasedWork(IReadOnlyList<LeasedItem> Items, bool HasMore) : QueryResult
{
    /// <summary>Whether the worker is not registered, or no longer.</summary>
    public bool IsGone { get; init; }

    /// <summary>The attempts that hold slots although their leases ended before the stream sent them.</summary>
    public IReadOnlyList<WorkToken> Unsent { get; init; } = [];
}
