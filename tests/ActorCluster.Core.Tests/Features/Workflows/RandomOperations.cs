using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>Operations of clients and workers that follow no plan, on a few IDs.</summary>
internal sealed class RandomOperations(WorkflowRig rig, int seed)
{
    private readonly List<LeasedItem> _seen = [];
    private readonly Rng _rng = new((ulong)seed);

    private string AnyId => $"w{_rng.Between(0, 5)}";

    private string AnyEntity => $"@e@{_rng.Between(0, 1)}";

    /// <summary>An operation that release 0.6 has. It also moves the clock.</summary>
    public WorkflowOperation Next()
    {
        var worker = _rng.Between(1, 2);
        _seen.AddRange(rig.Held(worker).Where(item => !_seen.Exists(each => each.Token == item.Token)).ToList());
        _seen.RemoveRange(0, Math.Max(0, _seen.Count - 6));
        var held = _seen.Count == 0 ? null : _seen[_rng.Between(0, _seen.Count - 1)];
        rig.NowUnixMs += _rng.Between(0, 60) == 0 ? 700_000 : _rng.Between(0, 200);
        return _rng.Between(0, 39) switch
        {
            0 or 1 => new StartWorkflow(AnyId, "flow", null) { Version = _rng.Between(0, 1) == 0 ? null : "2" },
            2 => new StartWorkflow(AnyId, "flow", null) { Replaces = WorkflowStatuses.All },
            3 or 4 or 5 => new ConnectWorker(WorkerOf(worker, slots: 2)),
            6 => _rng.Between(0, 1) == 0 ? new DisconnectWorker(worker, long.MaxValue) : new ExpireWorker(worker, 0),
            7 or 8 => new RaiseWorkflowEvent(AnyId, "e", $"{_rng.Between(0, 9)}"),
            9 => _rng.Between(0, 2) == 0 ? new SuspendWorkflow(AnyId, null) : new ResumeWorkflow(AnyId, null),
            10 => new TerminateWorkflow(AnyId, "0") { IsRecursive = true },
            11 or 12 or 13 => new RewindWorkflow(AnyId, null),
            14 => new PurgeWorkflow(AnyId) { IsRecursive = true },
            15 => new RetryParkedWork(_rng.Between(0, 1) == 0 ? AnyId : AnyEntity) { Skips = _rng.Between(0, 1) == 0 },
            16 => new SignalEntity(AnyEntity, "add", null),
            17 when held is not null => new AbandonWork(held.Token, held.Kind, "no"),
            18 when held is not null => new CompleteWork(held.Token, held.Kind, []) { Refusal = new("Limit", "too large") },
            < 35 when held is not null => new CompleteWork(held.Token, held.Kind, ResponseTo(held)),
            _ => new AdvanceWorkflows(0),
        };
    }

    /// <summary>Mostly the same, and sometimes an operation or a tag of log format 7.</summary>
    public WorkflowOperation NextRevised() => (Next(), _rng.Between(0, 24)) switch
    {
        (_, 0) => new CancelWorkflow(AnyId, null),
        (_, 1) => new ResolveWork(AnyId, (WorkAction)_rng.Between(0, 2)),
        (_, 2) => new ResolveWork(AnyId, (WorkAction)_rng.Between(0, 2)) { TaskId = _rng.Between(-1, 4), Activity = "step" },
        (DisconnectWorker disconnect, < 12) => disconnect with { IsOrderly = true },
        (ExpireWorker expire, < 12) => new StopWorker(expire.Id, HasStopped: true),
        (CompleteWork { Kind: WorkKind.Turn } turn, > 4) => turn with { Events = [.. turn.Events.Select(Revise)] },
        (CompleteWork { Kind: WorkKind.Activity } result, > 8) => WithEarlyTurn(result),
        var (operation, _) => operation,
    };

    /// <summary>The same, with limits, keys and priorities.</summary>
    public WorkflowOperation NextWithFlowControl() => (NextRevised(), _rng.Between(0, 19)) switch
    {
        (_, 0) => new ChangeLimit(WorkKind.Activity, "step", (LimitChange)_rng.Between(0, 5), AnyLimit()),
        (_, 1) => new ChangeLimit(WorkKind.Turn, _rng.Between(0, 1) == 0 ? "flow" : "child", (LimitChange)_rng.Between(0, 5), AnyLimit()),
        (StartWorkflow start, < 12) => start with { Input = $"{_rng.Between(0, 1)}" },
        (StartWorkflow start, _) => start with { Tags = new Dictionary<string, string> { [WorkflowTags.Key] = $"{_rng.Between(0, 1)}" } },
        var (operation, _) => operation,
    };

    /// <summary>The same, with breakers, their nodes' decisions, fallbacks and reported stalls.</summary>
    public WorkflowOperation NextWithBreakers()
    {
        var circuits = rig.Ask<CircuitList>(new CircuitsQuery("n1")).Circuits;
        var circuit = circuits.Count == 0 ? null : circuits[_rng.Between(0, circuits.Count - 1)].Circuit;
        return (NextWithFlowControl(), _rng.Between(0, 11)) switch
        {
            (_, 0) when circuit is not null => new MoveCircuit(circuit.Worker, "step", circuit.Since, (CircuitStage)_rng.Between(0, 2)),
            (_, 1) when _seen is [var item, ..] => new ReportStall(item.Id, item.ExecutionId, rig.NowUnixMs, "it has thrown"),
            (ConnectWorker connect, > 1) => new ConnectWithBreakers([new("step", "b", 300, 1, 1, 1)], new([], connect.Worker)),
            (CompleteWork { Kind: WorkKind.Turn } turn, > 6) => turn with { Events = [.. turn.Events.Select(WithFallback)] },
            var (operation, _) => operation,
        };

        static WorkflowEvent WithFallback(WorkflowEvent action) => action.Kind == Kind.ActivityScheduled
            ? action with { Tags = new Dictionary<string, string>(action.Tags?.ToDictionary() ?? []) { [WorkflowTags.Fallback] = "true" } }
            : action;
    }

    /// <summary>Log format 11: a turn sometimes has the turn after it, and then mostly a decision on a cached state.</summary>
    public WorkflowOperation WithDecision(WorkflowOperation operation)
    {
        if (operation is not CompleteWork done || (done.Kind != WorkKind.Turn && done.NextTurn is null) || _rng.Between(0, 1) == 0)
        {
            return operation;
        }

        var item = _seen.Find(each => each.Token == done.Token)!;
        var task = (done.NextTurn is null ? item.Past! : rig.History(item.Id)).Count(each => each.IsAction);
        var actions = _rng.Between(0, 7) == 0 ? done.NextTurn?.Response ?? done.Events : [AnyDecision(task)];
        done = done.NextTurn is { } early ? done with { NextTurn = early with { Response = actions } } : done with { Events = actions };
        var following = Enumerable.Range(task + 1, _rng.Between(0, 3)).Select(next => Revise(ActionOf(item.Id, next)));
        return done with { TurnAfterCommit = [.. following] };
    }

    private WorkflowEvent AnyDecision(int task)
    {
        var keys = rig.State.Context.Get<EventStore>().TopicOf("s").Keys;
        var version = Math.Max(0, keys.VersionOf("k") - (_rng.Between(0, 7) == 0 ? 1 : 0));
        var offset = keys.OffsetOf("k", version) + (_rng.Between(0, 7) == 0 ? 1 : 0);
        var append = new Publish("s", [new NewEvent("paid", "k", "1"u8.ToArray())]) { ExpectedVersions = [new("k", version)] };
        return Tagged(task, WorkflowNames.Commit, WorkflowTags.CommitResult, "7") with
        {
            Commit = new Format11Commit([], [], [], [append])
            {
                StreamConditions = [new RequireStreamVersion("s", "k", version) { LastOffset = offset }],
            },
        };
    }

    private LimitSettings AnyLimit() => new(
        _rng.Between(0, 3), _rng.Between(0, 3), _rng.Between(0, 2), _rng.Between(0, 2), _rng.Between(0, 1) == 0 ? "" : "$",
        _rng.Between(-1, 1));

    /// <summary>The turn names the current history, whether or not its worker was offered one.</summary>
    private CompleteWork WithEarlyTurn(CompleteWork result)
    {
        var activity = _seen.Find(each => each.Token == result.Token)!;
        if (WorkflowRows.Instance(rig.State.Context.Store, activity.Id) is not { } instance)
        {
            return result;
        }

        var response = ResponseTo(activity with { Kind = WorkKind.Turn, Past = rig.History(activity.Id) });
        return result with { NextTurn = new(HistoryMark.Of(instance), rig.NowUnixMs, [.. response.Select(Revise)]) };
    }

    private WorkflowEvent Revise(WorkflowEvent action) => action switch
    {
        { Kind: Kind.Ended, Failure: { } failure } => action with { Failure = failure with { Type = "Broken" } },
        { Kind: Kind.ActivityScheduled } => action with
        {
            Tags = _rng.Between(0, 4) switch
            {
                0 => new Dictionary<string, string> { [WorkflowTags.Undoes] = "1" },
                1 => new() { [WorkflowTags.Undoes] = "1/2", [WorkflowTags.Scope] = "1" },
                _ => new() { [WorkflowTags.Scope] = "1/2" },
            },
        },
        _ => action,
    };

    private WorkflowEvent[] ResponseTo(LeasedItem item) => item.Kind switch
    {
        WorkKind.Activity => [_rng.Between(0, 1) == 0 ? Result() : Failure()],
        WorkKind.Entity => [new(Kind.EntityCompleted), new(Kind.EntityState) { Data = "1" }],
        _ => [.. Enumerable.Range(item.Past!.Count(each => each.IsAction), _rng.Between(0, 3)).Select(task => ActionOf(item.Id, task))],
    };

    private WorkflowEvent ActionOf(string id, int task) => _rng.Between(0, 15) switch
    {
        0 => Timer(task, rig.NowUnixMs + _rng.Between(-500, 500)),
        1 or 2 => Child(task, AnyId),
        3 => CommitTests.Commit(task, 1),
        4 => new(Kind.EventSent) { TaskId = task, Target = id, Name = "e", Data = "1" },
        5 => new(Kind.EntityCalled) { TaskId = task, Target = AnyEntity, Name = "add" },
        6 => new(_rng.Between(0, 1) == 0 ? Kind.CarriedOver : Kind.Continued) { Name = "e" },
        7 or 8 => End(WorkflowStatus.Failed) with { Failure = new("NonDeterminismError", "it broke") },
        9 => _rng.Between(0, 1) == 0 ? End() : Activity(task, WorkflowNames.Stuck),
        10 => Activity(0),
        _ => Activity(task) with { Tags = new Dictionary<string, string> { ["actorcluster.timeout-ms"] = "5" } },
    };
}
