using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Does not store when an item was queued or parked.</summary>
internal sealed class Format6Dispatcher(RuleContext context, Totals totals, IWorkOwners owners)
    : Dispatcher(context, totals, new Format6LateAttempts(context), owners)
{
    protected override long SinceOf(WorkItem item) => item.SinceUnixMs;
}

/// <summary>An attempt cannot report after its lease has ended.</summary>
internal sealed class Format6LateAttempts(RuleContext context) : LateAttempts(context)
{
    public override WorkItem Keep(WorkItem item) => item;
}

/// <summary>Parks an item without letting it run alone first, and does not store why it waits.</summary>
internal sealed class Format6Redelivery(RuleContext context, Dispatcher work) : Redelivery(context, work)
{
    protected override bool MayBeInnocent(WorkItem item, Worker worker, bool hadCompany) => false;

    protected override WorkItem Explained(WorkItem item, WorkCause cause, string error) => item;
}
