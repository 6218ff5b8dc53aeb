using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

/// <summary>The oldest work of each name, queued and running. It leaves out work that only a limit or a breaker holds.</summary>
internal sealed record WorkAgesQuery : RuleQuery
{
    /// <summary>Clients choose the names, and each one becomes a series of a metric.</summary>
    public const int MaxNames = 100;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var workflows = context.Open<WorkflowStore>();
        var unserved = workflows.Work.Unserved.ToHashSet();
        var limits = workflows.Work.Limits;
        var paused = workflows.Work.Firsts.Select(limits.Find).Where(limit => limit is { IsPaused: true }).Distinct();
        var queues = workflows.Work.Firsts.Where(item => unserved.Contains(QueueName.Of(item)) || !IsHeld(item))
            .GroupBy(item => QueueName.Of(item).Plain)
            .Select(firsts => new QueueAge(
                firsts.Key,
                firsts.Min(item => SinceOf(context.Store, item)),
                firsts.Any(item => unserved.Contains(QueueName.Of(item)))));
        var running = workflows.Work.Workers.SelectMany(worker => worker.After(0))
            .Where(item => item is { Kind: WorkKind.Activity, State: WorkState.Leased })
            .GroupBy(item => item.Name, (name, items) => new RunningAge(name, items.Min(item => item.SinceUnixMs)));
        var ages = new WorkAges(
            [.. queues.OrderByDescending(each => each.IsUnserved).ThenBy(each => each.SinceUnixMs).Take(MaxNames)],
            [.. running.OrderBy(each => each.SinceUnixMs).Take(MaxNames)],
            workflows.Totals.Parked,
            workflows.Totals.Blocked - workflows.Totals.Stalled)
        {
            Stalled = workflows.Totals.Stalled,
            Failed = OpenFailures.CountIn(context.Store),
        };
        var overrun = workflows.Work.Overruns.All.Where(FillsLimit).MinBy(each => each.SinceUnixMs);
        return (ages with { Paused = paused.Count(), OldestOverrun = overrun }, null);

        bool IsHeld(WorkItem item) => limits.HoldOf(item) is not null || workflows.Work.Circuits.Holds(QueueName.Of(item));

        bool FillsLimit(Overrun attempt) =>
            limits.Find(WorkKind.Activity, attempt.Name)?.HoldOf(context.Store, attempt.Key, context.NowUnixMs)
                is LimitHold.Concurrency or LimitHold.KeyConcurrency;
    }

    /// <summary>An item that an earlier release has queued has no time. Its owner was last changed no later than that.</summary>
    private static long SinceOf(IStoreReader rows, WorkItem item) => item.SinceUnixMs > 0
        ? item.SinceUnixMs
        : WorkflowRows.Instance(rows, item.Key.Id)?.UpdatedUnixMs ?? WorkflowRows.Entity(rows, item.Key.Id)?.UpdatedUnixMs ?? 0;
}

/// <param name="Queue">The work.</param>
/// <param name="SinceUnixMs">When its oldest item was queued.</param>
/// <param name="IsUnserved">Whether no connected worker accepts it.</param>
internal sealed record QueueAge(QueueName Queue, long SinceUnixMs, bool IsUnserved);

internal sealed record RunningAge(string Activity, long SinceUnixMs);

/// <param name="Queues">Those without a worker first, and then the oldest.</param>
/// <param name="Running">The oldest first.</param>
/// <param name="Parked">The parked items.</param>
/// <param name="Mismatched">The instances that wait for code that matches their history.</param>
internal sealed record WorkAges(IReadOnlyList<QueueAge> Queues, IReadOnlyList<RunningAge> Running, long Parked, long Mismatched)
    : QueryResult
{
    /// <summary>The instances whose code waits for nothing durable.</summary>
    public long Stalled { get; init; }

    /// <summary>See <see cref="OpenFailures"/>.</summary>
    public long Failed { get; init; }

    /// <summary>How many paused activities and workflows have work that waits.</summary>
    public int Paused { get; init; }

    /// <summary>Among those whose limits have no free slot; null if there is none.</summary>
    public Overrun? OldestOverrun { get; init; }
}
