using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

internal sealed record ConnectWorker(Worker Worker) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Work.FindWorker(Worker.Id) is not null)
        {
            return 0;
        }

        workflows.Work.Save(Worker with { ConnectedUnixMs = workflows.NowUnixMs });
        return 1;
    }
}

/// <summary>A worker's stream has ended. It has not received the leases after <paramref name="LastSentLease"/>.</summary>
internal sealed record DisconnectWorker(long Id, long LastSentLease) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Work.FindWorker(Id) is not { Worker.IsClosed: false } worker)
        {
            return 0;
        }

        workflows.Redelivery.Close(worker, LastSentLease);
        return 1;
    }
}

/// <summary>A node confirms that it runs, so that the leader does not expire its workers.</summary>
internal sealed record RenewWorkers(string Node) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        List<Worker> own = [.. workflows.Work.Workers.Select(each => each.Worker).Where(each => each.Node == Node && !each.IsClosed)];
        own.ForEach(worker => workflows.Work.Save(worker with { Renewals = worker.Renewals + 1 }));
        return own.Count;
    }
}

/// <summary>The leader has seen no renewal for too long. It has no effect if there is one after all.</summary>
internal sealed record ExpireWorker(long Id, long Renewals) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Work.FindWorker(Id) is not { } worker || worker.Worker.Renewals != Renewals)
        {
            return 0;
        }

        workflows.Redelivery.Expire(worker);
        return 1;
    }
}

/// <summary>Does what is due at the entry's time. Ended instances stay for ever if <paramref name="KeepEndedMs"/> is 0.</summary>
internal sealed record AdvanceWorkflows(long KeepEndedMs) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows) => WorkflowTimes.Advance(workflows, KeepEndedMs);
}

/// <summary>An operation that needs the current lease of a work item.</summary>
internal abstract record LeaseOperation(WorkToken Token, WorkKind Kind) : WorkflowOperation
{
    public static Rejection Stale { get; } = new(
        RejectionReason.NotFound,
        "the completion token is not valid: the work item is completed or has gone to another worker, or its instance was stopped");

    public sealed override Rejection? Check(RuleContext context) => LeaseIn(context.Open<WorkflowStore>()) is null ? Stale : null;

    protected sealed override int Change(WorkflowStore workflows)
    {
        if (LeaseIn(workflows) is not { } lease)
        {
            return 0;
        }

        Change(workflows, lease);
        return 1;
    }

    protected abstract void Change(WorkflowStore workflows, WorkItem lease);

    private WorkItem? LeaseIn(WorkflowStore workflows) => workflows.Work.Find(Token) is { } lease && lease.Kind == Kind ? lease : null;
}

internal sealed record AbandonWork(WorkToken Token, WorkKind Kind, string Reason) : LeaseOperation(Token, Kind)
{
    protected override void Change(WorkflowStore workflows, WorkItem lease) => workflows.Redelivery.Abandon(lease, Reason);
}

/// <summary>Takes back an activity that a circuit breaker has refused. No worker has seen it, so it uses no attempt.</summary>
internal sealed record PostponeWork(WorkToken Token, long DueUnixMs) : LeaseOperation(Token, WorkKind.Activity)
{
    protected override void Change(WorkflowStore workflows, WorkItem lease) => workflows.Work.Delay(lease, DueUnixMs);
}

/// <summary>Stores a part of a response that is too large for one entry. It has no effect until <see cref="CompleteWork"/>.</summary>
/// <param name="Token">The lease.</param>
/// <param name="Kind">The item's kind.</param>
/// <param name="Place">Orders the parts, and identifies one that is sent again.</param>
/// <param name="Events">The part.</param>
internal sealed record StageWork(WorkToken Token, WorkKind Kind, long Place, IReadOnlyList<WorkflowEvent> Events)
    : LeaseOperation(Token, Kind)
{
    protected override void Change(WorkflowStore workflows, WorkItem lease)
    {
        var (key, part) = (WorkflowTables.KeyOf(lease.Number).Number(Place), new RecordWriter());
        part.List(Events, EventCoding.Write);
        var bytes = lease.PartBytes + part.Length - (workflows.Store.Get(WorkflowTables.Parts, key)?.Length ?? 0);
        var most = workflows.Work.FindWorker(lease.Worker)!.Worker.Limits.MaxHistoryBytes;
        if (bytes > most)
        {
            CompleteWork.Record(workflows, lease, [], WorkflowFailure.OfLimit("bytes in one response", bytes, "max-history-bytes", most));
            return;
        }

        workflows.Store.Put(WorkflowTables.Parts, key, part.Written.Span);
        workflows.Work.Update(lease with { PartBytes = bytes });
    }
}

/// <summary>A worker's response, or its last part. The response for an activity is one result.</summary>
internal sealed record CompleteWork(WorkToken Token, WorkKind Kind, IReadOnlyList<WorkflowEvent> Events) : LeaseOperation(Token, Kind)
{
    /// <summary>Why the node has not accepted the response. It fails the item's instance.</summary>
    public WorkflowFailure? Refusal { get; init; }

    public static void Record(WorkflowStore workflows, WorkItem lease, IReadOnlyList<WorkflowEvent> response, WorkflowFailure? refusal)
    {
        switch (lease.Kind)
        {
            case WorkKind.Turn:
                new Turn(workflows, workflows.Instances.Find(lease.Key.Id)!).Record(lease, response, refusal);
                break;
            case WorkKind.Entity:
                new EntityTurn(workflows, lease).Record(response, refusal);
                break;
            case WorkKind.Activity when refusal is null
                && response is [{ Kind: WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed } result]:
                workflows.Inboxes.Resolve(lease, result);
                break;
            default:
                FailByActivity(workflows, lease, refusal ?? WorkflowFailure.OfAction("an activity needs one result"));
                break;
        }
    }

    protected override void Change(WorkflowStore workflows, WorkItem lease)
    {
        var parts = lease.PartBytes > 0 ? workflows.Store.RowsWithPrefix(WorkflowTables.Parts, WorkflowTables.KeyOf(lease.Number)) : null;
        Record(workflows, lease, parts is null ? Events : [.. parts.SelectMany(EventsIn), .. Events], Refusal);

        static List<WorkflowEvent> EventsIn(StoreRow part)
        {
            var reader = new CompactReader(part.Value);
            return reader.List(EventCoding.Read);
        }
    }

    /// <summary>The activity's failure stays in the inbox, so that a rewind runs the activity again.</summary>
    private static void FailByActivity(WorkflowStore workflows, WorkItem lease, WorkflowFailure failure)
    {
        failure = failure with { Message = $"activity '{lease.Name}': {failure.Message}" };
        workflows.Inboxes.Resolve(lease, new(WorkflowEventKind.ActivityFailed) { Failure = failure });
        if (workflows.Instances.Find(lease.Key.Id) is { } instance
            && instance.ExecutionId == lease.Key.ExecutionId && !instance.Status.IsEnded())
        {
            workflows.Lifecycle.Fail(instance, failure);
        }
    }
}
