using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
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
        return (duties with { Overruns = [.. workflows.Work.Overruns.All], AbsentWorkers = [.. workflows.Declarations.Absent] }, null);
    }
}

/// <summary>The due time is <see cref="long.MaxValue"/> if nothing is due. Workers whose streams have ended are left out.</summary>
internal sealed record WorkflowDuties(long DueUnixMs, IReadOnlyList<Worker> Workers, WorkflowCounts Counts, IReadOnlyList<WorkItem> Leases)
    : QueryResult
{
    public IReadOnlyList<Overrun> Overruns { get; init; } = [];

    /// <inheritdoc cref="Declarations.Absent"/>
    public IReadOnlyList<long> AbsentWorkers { get; init; } = [];

    public bool HasClaims => Overruns.Count + AbsentWorkers.Count > 0;
}

/// <summary>Which of a worker's attempts should stop, because nothing awaits their results any more.</summary>
internal sealed record UnwantedAttemptsQuery(IReadOnlyList<WorkToken> Attempts) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var work = context.Open<WorkflowStore>().Work;
        List<WorkToken> overruns = [.. Attempts.Where(token => work.Overruns.Find(token) is not null)];
        return (new UnwantedAttempts([.. Attempts.Where(token => !IsWanted(work.FindByAttempt(token)))]) { Overruns = overruns }, null);

        bool IsWanted(WorkItem? item) => item is { State: not WorkState.GivenUp } && (item.IsRepeat
            || (WorkflowRows.Instance(context.Store, item.Key.Id) is { } instance && !instance.Status.IsEnded()));
    }
}

internal sealed record UnwantedAttempts(IReadOnlyList<WorkToken> Attempts) : QueryResult
{
    /// <summary>The attempts in the query, wanted or not, that keep their slots only while they are confirmed.</summary>
    public IReadOnlyList<WorkToken> Overruns { get; init; } = [];
}
