using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The parts of the workflow module over one store. Its memory holds the connected workers, their leases and the first item of each
/// queue. Invariants:
/// <list type="number">
/// <item>An activity, timer or child has at most one result, because recording it removes the work item.</item>
/// <item>Only the holder of an item's current lease can complete it.</item>
/// <item>A timer stays in the store until the entry that puts its event into the inbox, or that ends its execution.</item>
/// <item>An instance with events in its inbox has a turn, unless it is suspended or has ended.</item>
/// </list>
/// </summary>
internal sealed class WorkflowStore : IStatePart<WorkflowStore>
{
    private WorkflowStore(RuleContext context)
    {
        Context = context;
        Totals = new(context.Store);
        Instances = new(context, Totals);
        Work = new(context, Totals) { TakeMessages = TakeMessages, ParkingChanged = Instances.Announce };
        Redelivery = new(context, Work);
        (Inboxes, Lifecycle, Entities) = (new(this), new(this), new(this));
    }

    public RuleContext Context { get; }

    public IStore Store => Context.Store;

    public long NowUnixMs => Context.NowUnixMs;

    public Totals Totals { get; }

    public InstanceTable Instances { get; }

    public Dispatcher Work { get; }

    public Redelivery Redelivery { get; }

    public Inboxes Inboxes { get; }

    public Lifecycle Lifecycle { get; }

    public EntityMail Entities { get; }

    public static WorkflowStore Open(RuleContext context) => new(context);

    public WorkflowEvent NewEvent(WorkflowEventKind kind, string? data = null) => new(kind) { AtUnixMs = NowUnixMs, Data = data };

    /// <summary>Ends an operation: leases the work that it has made ready, and writes the rows that it has changed.</summary>
    public void Flush()
    {
        Entities.Advance();
        Work.Flush();
        Entities.Flush();
        Instances.Flush();
        Totals.Save(Store);
    }

    private WorkItem TakeMessages(WorkItem turn) => turn.Kind == WorkKind.Turn ? Inboxes.TakeMessages(turn) : Entities.TakeMessages(turn);
}
