using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>An operation that needs the current lease of a work item. A late one still frees the slot of its attempt.</summary>
internal abstract record LeaseOperation(WorkToken Token, WorkKind Kind) : WorkflowOperation
{
    public static Rejection Stale { get; } = new(
        RejectionReason.NotFound,
        "the completion token is not valid: the work item is completed or has gone to another worker, or its instance was stopped");

    private bool EndsAttempt => Kind == WorkKind.Activity && this is not StageWork;

    public sealed override Rejection? Check(RuleContext context)
    {
        var workflows = context.Open<WorkflowStore>();
        var freesSlot = EndsAttempt && workflows.Work.Overruns.Find(Token) is not null;
        return freesSlot || LeaseIn(workflows) is not null ? null : Stale;
    }

    protected sealed override int Change(WorkflowStore workflows)
    {
        var lease = LeaseIn(workflows);
        if (lease is not null)
        {
            Change(workflows, lease);
        }

        if (EndsAttempt)
        {
            workflows.Work.Overruns.End(Token);
        }

        return lease is null ? 0 : 1;
    }

    protected abstract void Change(WorkflowStore workflows, WorkItem lease);

    /// <summary>Whether the operation also takes this activity from an attempt whose lease has ended.</summary>
    protected virtual bool TakesLate(WorkItem activity) => false;

    private WorkItem? LeaseIn(WorkflowStore workflows) => workflows.Work.Find(Token) is { } lease
        ? lease.Kind == Kind ? lease : null
        : Kind == WorkKind.Activity && workflows.Work.FindByAttempt(Token) is { } late && TakesLate(late) ? late : null;
}

internal sealed record AbandonWork(WorkToken Token, WorkKind Kind, string Reason) : LeaseOperation(Token, Kind)
{
    protected override bool TakesLate(WorkItem activity) => activity.State == WorkState.GivenUp;

    protected override void Change(WorkflowStore workflows, WorkItem lease)
    {
        if (lease.State == WorkState.GivenUp)
        {
            workflows.Activities.Report(lease, Token, result: null);
        }
        else
        {
            workflows.Redelivery.Abandon(lease, Reason);
        }
    }
}

/// <summary>Takes back an activity that no worker has seen, such as one that a circuit breaker has refused. It uses no attempt.</summary>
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
            var refusal = WorkflowFailure.OfLimit("bytes in one response", bytes, "max-history-bytes", most);
            new CompleteWork(Token, Kind, []) { Refusal = refusal }.Record(workflows, lease, []);
            return;
        }

        workflows.Store.Put(WorkflowTables.Parts, key, part.Written.Span);
        workflows.Work.Update(lease with { PartBytes = bytes });
    }
}

/// <summary>A worker's response, or its last part. The response for an activity is one result.</summary>
internal sealed record CompleteWork(WorkToken Token, WorkKind Kind, IReadOnlyList<WorkflowEvent> Events) : LeaseOperation(Token, Kind)
{
    /// <summary>Why the node has not accepted the response. It fails the activity, the entity's operation or the turn's instance.</summary>
    public WorkflowFailure? Refusal { get; init; }

    /// <summary>The turn that the worker has run on this activity's result.</summary>
    public EarlyTurn? NextTurn { get; init; }

    /// <summary>Follows the commit of this turn, or of the early one. See <see cref="FollowingTurn"/>.</summary>
    public IReadOnlyList<WorkflowEvent>? TurnAfterCommit { get; init; }

    public void Record(WorkflowStore workflows, WorkItem lease, IReadOnlyList<WorkflowEvent> response)
    {
        switch (lease.Kind)
        {
            case WorkKind.Turn:
                WorkflowInvariants.CheckCompletion(workflows.Work, lease);
                workflows.NewTurn(workflows.Instances.Find(lease.Key.Id)!).Record(lease, response, Refusal, TurnAfterCommit);
                break;
            case WorkKind.Entity:
                WorkflowInvariants.CheckCompletion(workflows.Work, lease);
                workflows.NewEntityTurn(lease).Record(response, Refusal);
                break;
            case WorkKind.Activity when Refusal is null
                && response is [{ Kind: WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed } result]:
                if (lease.State == WorkState.Leased && lease.Token == Token)
                {
                    workflows.Work.Circuits.Count(lease, result.Failure, workflows.Instances);
                }

                if (NextTurn?.Fits(workflows, Token) == true)
                {
                    NextTurn.Record(workflows, lease, result, TurnAfterCommit);
                }
                else
                {
                    workflows.Activities.Report(lease, Token, result);
                }

                break;
            default:
                workflows.Activities.Refuse(lease, Token, Refusal ?? WorkflowFailure.OfAction("an activity needs one result"));
                break;
        }
    }

    protected override bool TakesLate(WorkItem activity) => true;

    protected override void Change(WorkflowStore workflows, WorkItem lease)
    {
        var parts = lease.PartBytes > 0 ? workflows.Store.RowsWithPrefix(WorkflowTables.Parts, WorkflowTables.KeyOf(lease.Number)) : null;
        Record(workflows, lease, parts is null ? Events : [.. parts.SelectMany(EventsIn), .. Events]);

        static WorkflowEvent[] EventsIn(StoreRow part) => FieldCoding.Decode(part.Value, (ref from) => from.List(EventCoding.Read));
    }
}
