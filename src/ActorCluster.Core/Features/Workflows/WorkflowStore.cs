using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The parts of the workflow module over one store. Its memory holds the connected workers, their leases and the first item of each
/// queue. <see cref="WorkflowInvariants"/> lists what they guarantee.
/// </summary>
internal sealed class WorkflowStore : IStatePart<WorkflowStore>, IWorkOwners
{
    private readonly WorkflowRuleFactory _rules;

    private WorkflowStore(RuleContext context, WorkflowRuleFactory rules)
    {
        _rules = rules;
        Context = context;
        Totals = new(context.Store);
        Instances = rules.InstanceTable(context, Totals);
        Work = rules.Dispatcher(context, Totals, this);
        Redelivery = rules.Redelivery(context, Work);
        Blocked = new(context, Work, Totals);
        Declarations = new(context.Store, Totals, Work);
        Index = new(context, Totals);
        Retention = new(this);
        Inboxes = new(this);
        StateWaits = new(this);
        Lifecycle = rules.Lifecycle(this);
        Entities = rules.EntityMail(this);
        Activities = rules.Activities(this);
        Outages = rules.Outages(this);
        Descendants = rules.Descendants(this);
        CanceledAttempts = rules.CanceledAttempts(this);
        CancelOutcome = rules.CancelOutcome(this);
    }

    public RuleContext Context { get; }

    public IStore Store => Context.Store;

    public long NowUnixMs => Context.NowUnixMs;

    public Totals Totals { get; }

    public InstanceTable Instances { get; }

    public InstanceIndex Index { get; }

    public InstanceRetention Retention { get; }

    public Dispatcher Work { get; }

    public Redelivery Redelivery { get; }

    public BlockedTurns Blocked { get; }

    public Declarations Declarations { get; }

    public Activities Activities { get; }

    public Descendants Descendants { get; }

    public CanceledAttempts CanceledAttempts { get; }

    public CancelOutcome CancelOutcome { get; }

    public Outages Outages { get; }

    public Inboxes Inboxes { get; }

    public StateWaits StateWaits { get; }

    public Lifecycle Lifecycle { get; }

    public EntityMail Entities { get; }

    /// <summary>Whether the parts of a step's commit are applied, inside another operation that will <see cref="Flush"/>.</summary>
    public bool IsInStepCommit { get; set; }

    /// <summary>They wait for the end of the operation, because a cancel can reach the instance whose turn is being recorded.</summary>
    public Queue<CancelWorkflow> CancelsOfSteps { get; } = [];

    public static WorkflowStore Open(RuleContext context) => new(context, context.Earlier switch
    {
        { HasFormat6Workflows: true } => new Format6Workflows(),
        { HasFormat7Workflows: true } => new Format7Workflows(),
        { HasFormat8Workflows: true } => new Format8Workflows(),
        _ => new WorkflowRuleFactory(),
    });

    public Turn NewTurn(Instance instance) => _rules.Turn(this, instance);

    public EntityTurn NewEntityTurn(WorkItem turn) => _rules.EntityTurn(this, turn);

    public Rewind NewRewind(string? reason = null) => _rules.Rewind(this, reason);

    public WorkflowEvent NewEvent(WorkflowEventKind kind, string? data = null) => new(kind) { AtUnixMs = NowUnixMs, Data = data };

    /// <summary>Ends an operation: leases the work that it has made ready, and writes the rows that it has changed.</summary>
    public void Flush()
    {
        while (CancelsOfSteps.TryDequeue(out var cancel))
        {
            new Cancellation(this).Request(cancel.Id, cancel.Reason);
        }

        Entities.Advance();
        WorkflowInvariants.CheckTurns(Work, Instances);
        Work.Flush();
        Entities.Flush();
        Instances.Flush();
        Totals.Save(Store);
    }

    WorkItem IWorkOwners.TakeMessages(WorkItem turn) =>
        turn.Kind == WorkKind.Turn ? Inboxes.TakeMessages(turn) : Entities.TakeMessages(turn);

    bool IWorkOwners.IsOfLongInstance(WorkItem item) =>
        item.Kind == WorkKind.Turn && !Context.Earlier.SpreadsLongInstances && HistoryMark.Of(Instances.Find(item.Key.Id)!).IsLong;

    void IWorkOwners.ParkingChanged(string id) => Instances.Announce(id);

    FlowClass IWorkOwners.Reclassify(WorkItem item)
    {
        var limit = Work.Limits.Find(item);
        if (item.Kind == WorkKind.Activity)
        {
            return Store.Payload(item.Key.Encode()) is { } call ? FlowClass.Of(call, limit, item.Flow) : item.Flow;
        }

        var instance = Instances.Find(item.Key.Id)!;
        instance.Flow = FlowClass.Of(Store.Payload(instance.Id, PayloadSlot.Start)!, limit, instance.Flow);
        return instance.Flow;
    }
}
