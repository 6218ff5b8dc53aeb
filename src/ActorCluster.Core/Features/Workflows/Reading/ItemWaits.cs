using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Describes the work that workers run, and the entities that have such work, by the workers in a snapshot.</summary>
internal sealed class ItemWaits(IStoreReader rows, bool hidesOthers)
{
    /// <summary>From this many attempts in a row without success, a wait is a problem.</summary>
    public const int FailuresOfProblem = 3;

    private readonly WaitText _text = new(hidesOthers);
    private readonly Dictionary<QueueName, bool> _isServed = [];

    private Dictionary<long, WorkerSlots> Workers => field ??= rows.Rows(WorkflowTables.Workers, [], [])
        .Select(row => new WorkerSlots(FieldCoding.Decode(row.Value, Worker.Read))).ToDictionary(each => each.Worker.Id);

    private Dictionary<LimitId, FlowLimit> Limits => field ??= FlowLimit.All(rows).ToDictionary(limit => limit.Id);

    private ILookup<LimitId, Overrun> Overruns => field ??= Overrun.All(rows).ToLookup(each => LimitId.Of(WorkKind.Activity, each.Name));

    private Dictionary<(long Worker, LimitId Activity), WorkerCircuit> Circuits => field ??= WorkerCircuit.All(rows)
        .ToDictionary(each => (each.Worker, LimitId.Of(WorkKind.Activity, each.Breaker.Activity)));

    public Wait Of(WorkItem item, FailedAttempts? failures = null)
    {
        var isUnserved = item.State == WorkState.Queued && !IsServed(QueueName.Of(item));
        var worker = item.State == WorkState.Leased ? Workers.GetValueOrDefault(item.Worker)?.Worker : null;
        var kind = item.Kind switch
        {
            WorkKind.Turn => WaitKind.Turn,
            WorkKind.Activity => item.Cause == WorkCause.FailedCleanup ? WaitKind.Cleanup : WaitKind.Activity,
            _ => WaitKind.Entity,
        };
        var held = item.State == WorkState.Queued && !isUnserved ? TextOfOpenCircuits(item) ?? TextOfHold(item) : null;
        var isStalled = item.State != WorkState.Parked && BlockedTurns.IsStalled(rows, item);
        return new(kind, isStalled ? WaitText.Stalled(item) : held ?? _text.Item(item, worker, isUnserved, failures))
        {
            Problem = item.State == WorkState.Parked ? WaitProblem.Parked
                : isStalled ? WaitProblem.Stalled
                : item.IsBlocked ? WaitProblem.Mismatch
                : isUnserved ? WaitProblem.Unserved
                : item.Losses + item.Abandons + (failures?.Count ?? 0) >= FailuresOfProblem ? WaitProblem.Retrying
                : null,
            Activity = item.Kind == WorkKind.Activity ? item.Name : null,
            IsRunning = item.State == WorkState.Leased,
            SinceUnixMs = item.IsBlocked ? item.BlockedSinceUnixMs : item.SinceUnixMs,
            UntilUnixMs = item is { State: WorkState.Delayed, IsBlocked: false } ? item.Number : 0,
        };
    }

    /// <summary>An entity's parked work, and then what keeps its messages from running.</summary>
    public List<Wait> Of(Entity entity, int most)
    {
        List<Wait> waits = [.. ParkedOf(entity.Id).Take(most).Select(item => Of(item))];
        var batch = entity.Backlog > 0 ? BatchOf(entity.Id) : null;
        if (batch is { Problem: not WaitProblem.Parked })
        {
            waits.Add(batch);
        }
        else if (batch is null && entity is { Backlog: > 0, LockedBy.Id: var holder })
        {
            waits.Add(new(WaitKind.Lock, _text.Unlock(holder)) { LockHolder = hidesOthers ? null : holder });
        }

        return [.. waits.Take(most)];
    }

    /// <summary>An instance's wait for an entity.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="entity">The entity's ID.</param>
    /// <param name="call">The call; null if the instance waits for the lock.</param>
    public Wait OfCaller(Instance instance, string entity, WorkflowEvent? call)
    {
        var holder = HolderOf(entity) is { } locker && locker != instance.Id ? locker : null;
        var batch = holder is null ? BatchOf(entity) : null;
        return new(call is null || holder is not null ? WaitKind.Lock : WaitKind.Entity, _text.Entity(call, entity, holder, batch))
        {
            Problem = batch?.Problem,
            Target = entity,
            LockHolder = hidesOthers ? null : holder,
            SinceUnixMs = call?.AtUnixMs ?? 0,
        };
    }

    public string? HolderOf(string entity) => WorkflowRows.Entity(rows, entity)?.LockedBy?.Id;

    /// <summary>The parked items of an instance or an entity.</summary>
    public IEnumerable<WorkItem> ParkedOf(string id) =>
        rows.RowsWithPrefix(WorkflowTables.Parked, WorkflowTables.KeyOf(id)).Select(row => WorkItem.Find(rows, row.Key)!);

    private Wait? BatchOf(string entity) => WorkItem.Find(rows, WorkKey.TurnOf(entity).Encode()) is { } batch ? Of(batch) : null;

    /// <summary>Null unless a limit has held the item at the last operation.</summary>
    private string? TextOfHold(WorkItem item) => LimitId.Of(item) is { } id && Limits.TryGetValue(id, out var limit)
        && limit.HoldOf(rows, item.Flow.Key, new Totals(rows).LastOperationUnixMs) is { } hold
            ? WaitText.Held(item, limit.Effective, hold) + WaitText.Overruns(OverrunsBehind(id, item.Flow.Key, hold))
            : null;

    /// <summary>Null unless the circuits of all the item's workers are open.</summary>
    private string? TextOfOpenCircuits(WorkItem item)
    {
        if (item.Kind != WorkKind.Activity || Circuits.Count == 0)
        {
            return null;
        }

        var circuits = Workers.Values.Where(each => each.Worker.TakesWork && each.Matches(QueueName.Of(item)))
            .Select(each => Circuits.GetValueOrDefault((each.Worker.Id, LimitId.Of(item.Kind, item.Name)))).ToList();
        return circuits.Count > 0 && circuits.TrueForAll(each => each is { Stage: not CircuitStage.Closed })
            ? _text.OpenCircuits(item, circuits.MaxBy(each => each!.LastFailure)!, circuits.Count)
            : null;
    }

    private int OverrunsBehind(LimitId limit, string key, LimitHold hold) => hold switch
    {
        LimitHold.Concurrency => Overruns[limit].Count(),
        LimitHold.KeyConcurrency => Overruns[limit].Count(each => each.Key == key),
        _ => 0,
    };

    private bool IsServed(QueueName queue)
    {
        if (!_isServed.TryGetValue(queue, out var isServed))
        {
            isServed = Workers.Values.Any(each => !each.Worker.IsClosed && each.Matches(queue));
            _isServed[queue] = isServed;
        }

        return isServed;
    }
}
