using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The parts of the workflow module over one store. Its memory holds the connected workers, their leases and the first item of each
/// queue. <see cref="WorkflowInvariants"/> lists what they guarantee.
/// </summary>
internal sealed class WorkflowStore : IStatePart<WorkflowStore>
{
    /// <summary>The log format that has revised these rules.</summary>
    public const int RevisedFormat = 7;

    private WorkflowStore(RuleContext context)
    {
        Context = context;
        Totals = new(context.Store);
        Instances = new(context, Totals);
        Work = new(context, Totals) { TakeMessages = TakeMessages, ParkingChanged = Instances.Announce };
        Redelivery = new(context, Work);
        Blocked = new(context, Work, Totals);
        Inboxes = new(this);
        Lifecycle = new(this);
        Entities = new(this);
        Activities = new(this);
        Descendants = new(this);
    }

    public RuleContext Context { get; }

    public IStore Store => Context.Store;

    public long NowUnixMs => Context.NowUnixMs;

    /// <inheritdoc cref="IsRevisedIn"/>
    public bool IsRevised => IsRevisedIn(Context);

    public Totals Totals { get; }

    public InstanceTable Instances { get; }

    public Dispatcher Work { get; }

    public Redelivery Redelivery { get; }

    public BlockedTurns Blocked { get; }

    public Activities Activities { get; }

    public Descendants Descendants { get; }

    public Inboxes Inboxes { get; }

    public Lifecycle Lifecycle { get; }

    public EntityMail Entities { get; }

    public static WorkflowStore Open(RuleContext context) => new(context);

    /// <summary>Whether the rules of log format 7 apply. Before that, an entry must leave the same rows as in release 0.6.</summary>
    public static bool IsRevisedIn(RuleContext context) => context.Format >= RevisedFormat;

    public WorkflowEvent NewEvent(WorkflowEventKind kind, string? data = null) => new(kind) { AtUnixMs = NowUnixMs, Data = data };

    /// <summary>Ends an operation: leases the work that it has made ready, and writes the rows that it has changed.</summary>
    public void Flush()
    {
        Entities.Advance();
        WorkflowInvariants.CheckTurns(Work, Instances.Used);
        Work.Flush();
        Entities.Flush();
        Instances.Flush();
        Totals.Save(Store);
    }

    private WorkItem TakeMessages(WorkItem turn) => turn.Kind == WorkKind.Turn ? Inboxes.TakeMessages(turn) : Entities.TakeMessages(turn);
}
