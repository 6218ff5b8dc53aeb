using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>The circuits of each guarded activity, and the calls that wait because all of them are open.</summary>
internal sealed record GuardedActivitiesQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var work = context.Open<WorkflowStore>().Work;
        List<GuardedActivity> activities =
        [
            .. work.Workers.Where(each => each.Worker.TakesWork).SelectMany(each => each.Gates)
                .GroupBy(gate => gate.Circuit.Breaker.Activity, StringComparer.OrdinalIgnoreCase)
                .Select(gates => ActivityOf(work, gates)).OrderBy(each => each.Name, StringComparer.Ordinal),
        ];
        var held = work.Firsts.Select(QueueName.Of).Where(queue => AreAllOpen(work, queue))
            .ToLookup(queue => queue.Name, StringComparer.OrdinalIgnoreCase);
        if (held.Count == 0)
        {
            return (new GuardedActivities(activities), null);
        }

        return (new DeferredResult(context.Store, rows => (Count(rows, activities, held), null)), null);
    }

    private static GuardedActivity ActivityOf(Dispatcher work, IGrouping<string, CircuitGate> gates)
    {
        var ofAnyVersion = new QueueName(WorkKind.Activity, gates.Key, Version: "", IsSuspect: false) { VersionRule = VersionRule.Current };
        var isStopped = AreAllOpen(work, ofAnyVersion);
        return new(gates.Key, [.. gates.Select(gate => gate.Circuit)], isStopped, isStopped ? gates.Sum(gate => gate.Running) : 0);
    }

    private static bool AreAllOpen(Dispatcher work, QueueName queue) => work.Serving(queue).ToList() is [_, ..] serving
        && serving.TrueForAll(worker => worker.GateOf(queue.Kind, queue.Name) is { Circuit.IsOpen: true });

    private static GuardedActivities Count(IStoreReader rows, List<GuardedActivity> activities, ILookup<string, QueueName> held) =>
        new(activities.ConvertAll(activity => activity.WithMore(held[activity.Name].Sum(queue => LengthOf(rows, queue)))));

    private static int LengthOf(IStoreReader rows, QueueName queue) =>
        rows.RowsWithPrefix(queue.HasLanes ? WorkflowTables.LaneItems : WorkflowTables.Queues, queue.Encode())
            .Take(GuardedActivity.MaxWaiting).Count();
}

internal sealed record GuardedActivities(IReadOnlyList<GuardedActivity> Activities) : QueryResult;

/// <param name="Name">The activity.</param>
/// <param name="Circuits">Those of the workers that take work.</param>
/// <param name="IsStopped">Whether each of its workers has an open circuit.</param>
/// <param name="Waiting">The calls that no worker may take, and the probes in flight.</param>
internal sealed record GuardedActivity(string Name, IReadOnlyList<WorkerCircuit> Circuits, bool IsStopped, int Waiting)
{
    /// <summary>Counting reads each call's row, and happens every two seconds.</summary>
    public const int MaxWaiting = 10_000;

    public WorkerCircuit LastFailed => Circuits.MaxBy(circuit => (circuit.IsOpen, circuit.LastFailure))!;

    public GuardedActivity WithMore(int waiting) => this with { Waiting = Math.Min(Waiting + waiting, MaxWaiting) };
}
