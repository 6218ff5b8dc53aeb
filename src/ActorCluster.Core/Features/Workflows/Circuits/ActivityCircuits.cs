using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Circuits;

/// <summary>
/// The circuits of the breakers that workers declare. The rules count results and place work; each worker's node decides, by supervision,
/// when a circuit opens and is probed. An outage takes a few log entries, however much work waits:
/// <code>
/// attempts fail → CircuitsChanged → the node's actor is stopped → MoveCircuit(Open) → work stays queued
/// back-off → new actor → MoveCircuit(Probing) → one attempt succeeds → CircuitsChanged → MoveCircuit(Closed) → the window grows from 1
/// </code>
/// Probes alternate between the newest untried call and the oldest call of all. So a good call does not wait for each of the bad ones
/// before it, and every call gets its turn.
/// </summary>
internal sealed class ActivityCircuits(RuleContext context, Totals totals, Dispatcher work)
{
    private const int RefusalsPerEntry = 1000;

    /// <summary>A worker that finds a backlog begins with one attempt, because that may be the backlog of an outage.</summary>
    public void Add(WorkerSlots worker, DeclaredBreaker breaker)
    {
        var hasBacklog = work.Firsts.Any(item => IsOf(item, breaker.Activity));
        var circuit = new WorkerCircuit(worker.Worker.Id, breaker)
        {
            Stage = breaker.StartsOpen ? CircuitStage.Open : CircuitStage.Closed,
            Since = totals.NextNumber(),
            Window = hasBacklog ? 1 : WorkerCircuit.NoWindow,
        };
        Replace(worker, circuit);
    }

    public void Move(WorkerSlots worker, WorkerCircuit circuit, CircuitStage stage)
    {
        Replace(worker, circuit.MovedTo(stage, totals.NextNumber()));
        work.ReviewQueues();
    }

    /// <summary>Counts the result or the timeout of an attempt, before its lease ends.</summary>
    /// <param name="lease">The attempt.</param>
    /// <param name="failure">Null if it has succeeded.</param>
    /// <param name="instances">Has the attempt's instance, unless that was purged.</param>
    public void Count(WorkItem lease, WorkflowFailure? failure, InstanceTable instances)
    {
        var worker = work.FindWorker(lease.Worker)!;
        if (worker.GateOf(lease.Kind, lease.Name) is not { Circuit: var before } gate)
        {
            return;
        }

        var number = totals.NextNumber();
        var instance = instances.Find(lease.Key.Id);
        var (failingSince, lastFailure) = (instance?.FailingSince ?? 0, instance?.LastFailure ?? 0);
        if (instance is { IsFromFormat7: false })
        {
            (instance.FailingSince, instance.LastFailure) = failure is null ? (0, 0) : (failingSince == 0 ? number : failingSince, number);
        }

        if (lease.Number < before.Since)
        {
            gate.Circuit = failure is null ? before with { Succeeded = before.Succeeded + 1 } : before with { Failed = before.Failed + 1 };
        }
        else if (failure is null)
        {
            gate.Circuit = before.AfterSuccess(number, worker.Worker.MaxActivities);
        }
        else
        {
            var isSuspect = failingSince > 0 && failingSince < before.LastSuccess;
            gate.Circuit = before.AfterFailure(number, failure, gate.Running, isSuspect, isCounted: lastFailure > before.LastSuccess);
            gate.Circuit = gate.Circuit with { ProbesOldest = ProbesNewest(before, QueueName.Of(lease)) };
        }

        Save(worker, gate.Circuit, wakesNode: failure is not null || before.Stage != CircuitStage.Closed);
    }

    /// <summary>Whether a worker declares a breaker for the item.</summary>
    public bool Guards(WorkItem item) => Array.Exists(work.Workers, worker => worker.GateOf(item.Kind, item.Name) is not null);

    /// <summary>Whether the circuits of all its workers keep a queue waiting.</summary>
    public bool Holds(QueueName queue) => work.Serving(queue).ToList() is [_, ..] serving && !serving.Exists(each => each.Admits(queue));

    /// <summary>Whether the worker's next call from a queue is a probe, and should be that queue's newest.</summary>
    public bool ProbesNewest(WorkerSlots worker, QueueName queue) =>
        worker.GateOf(queue.Kind, queue.Name) is { } gate && ProbesNewest(gate.Circuit, queue);

    /// <summary>A retry may be of a call that always fails. So it yields to an untried call, unless it is the oldest call's turn.</summary>
    public bool KeepsProbeFrom(WorkerSlots worker, QueueName queue) => queue.IsRetry
        && worker.GateOf(queue.Kind, queue.Name) is { Circuit: { Stage: CircuitStage.Probing, ProbesOldest: false } }
        && work.Firsts.Any(item => !item.IsRetry && IsOf(item, queue.Name) && worker.Matches(QueueName.Of(item)));

    /// <summary>The failure of an item that may fall back, if the circuits of all its workers are open; otherwise null.</summary>
    public WorkflowFailure? Refuse(WorkItem item)
    {
        if (RefusalOf(item) is not { } refusal)
        {
            return null;
        }

        foreach (var worker in work.Serving(QueueName.Of(item)))
        {
            if (worker.GateOf(item.Kind, item.Name) is { Circuit: { Stage: CircuitStage.Open, AwaitsUntriedCall: false } } gate)
            {
                gate.Circuit = gate.Circuit with { AwaitsUntriedCall = true };
                Save(worker, gate.Circuit, wakesNode: false);
            }
        }

        return refusal;
    }

    private WorkflowFailure? RefusalOf(WorkItem item)
    {
        if (!item.MayFallBack)
        {
            return null;
        }

        List<CircuitGate?> gates = [.. work.Serving(QueueName.Of(item)).Select(worker => worker.GateOf(item.Kind, item.Name))];
        if (gates.Count == 0 || !gates.TrueForAll(IsOpen))
        {
            return null;
        }

        // The breaker's last error is another instance's, so it stays out of this one's history.
        var message = $"activity '{item.Name}' was not called, because the breaker '{gates[0]!.Circuit.Breaker.Name}' is open";
        return WorkflowFailure.Permanent(WorkflowFailure.BreakerOpenType, message);

        // Attempts that hang may hold all slots of the limit, and then no probe can begin.
        bool IsOpen(CircuitGate? gate) => gate is { IsOpen: true }
            || (gate is { Circuit.Stage: CircuitStage.Probing } && work.Limits.HoldOf(item) == LimitHold.Concurrency);
    }

    /// <summary>The oldest first item of a queue that has a <see cref="RefusalOf"/>; null if there is none.</summary>
    public WorkItem? NextToRefuse()
    {
        WorkItem? oldest = null;
        foreach (var item in work.Firsts)
        {
            if (item.MayFallBack && (oldest is null || item.Number < oldest.Number) && RefusalOf(item) is not null)
            {
                oldest = item;
            }
        }

        return oldest;
    }

    /// <summary>Fails the items that were queued before the last circuit opened. Returns how many.</summary>
    public int RefuseQueued(Action<WorkItem, WorkflowFailure> fail)
    {
        var count = 0;
        for (; count < RefusalsPerEntry && NextToRefuse() is { } item; count++)
        {
            fail(item, Refuse(item)!);
        }

        return count;
    }

    private static bool IsOf(WorkItem item, string activity) =>
        item.Kind == WorkKind.Activity && item.Name.Equals(activity, StringComparison.OrdinalIgnoreCase);

    private bool ProbesNewest(WorkerCircuit circuit, QueueName queue) =>
        circuit is { Stage: CircuitStage.Probing, ProbesOldest: false } && !queue.IsRetry && !context.Earlier.ProbesOldestUntriedCall;

    private void Replace(WorkerSlots worker, WorkerCircuit circuit)
    {
        worker.SetCircuit(circuit);
        Save(worker, circuit, wakesNode: true);
    }

    private void Save(WorkerSlots worker, WorkerCircuit circuit, bool wakesNode)
    {
        context.Store.Put(WorkflowTables.Circuits, circuit.RowKey, circuit.Encode().Span);
        if (wakesNode)
        {
            context.NotifyOnce(new CircuitsChanged(worker.Worker.Node));
        }
    }
}
