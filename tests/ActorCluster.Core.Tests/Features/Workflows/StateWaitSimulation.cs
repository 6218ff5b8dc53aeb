using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.StateWaitRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public enum WaitBug
{
    None,

    /// <summary>The lost wake-up: a wait watches its stream although that has changed since the look.</summary>
    ChangeAfterLookIsMissed,
    DeadlineNeedsNoLook,
    ErasureWakesNothing,
    OnlyTheCurrentStateIsTested,
    SharedLookPassesAll,
}

/// <summary>
/// Workflows wait for states while writers change those. A stream's state is its last event's number. An instance runs three rounds of two
/// waits, which its ID decides. A worker's look and its response are separate steps, so anything can happen between them. The
/// worker holds the conditions that it has found unmet, and loses some.
/// </summary>
internal sealed class StateWaitSimulation(ulong seed, WaitBug bug)
{
    private const int Steps = 300;
    private const int Waits = 6;
    private const int States = 4;

    /// <summary>Each wait has an action and a result, and a turn for each. The start, the end and a cancel add a few.</summary>
    private const int MaxHistoryEvents = (4 * Waits) + 8;

    private static readonly string[] Keys = ["x", "y", "z"];

    private readonly WorkflowRig _rig = new();
    private readonly Rng _rng = new(seed);
    private readonly Dictionary<string, int?> _states = Keys.ToDictionary(key => key, _ => (int?)null);
    private readonly List<string> _ids = [];

    /// <summary>Each stream's states by their versions, since its last erasure.</summary>
    private readonly Dictionary<string, List<(long Version, int? State)>> _kept =
        Keys.ToDictionary(key => key, _ => new List<(long, int?)> { (0, null) });

    /// <summary>The version of each wait's latest first look.</summary>
    private readonly Dictionary<(string Id, int Task), long> _began = [];

    /// <summary>The targets by their tickets.</summary>
    private readonly Dictionary<long, int?> _held = [];
    private readonly Dictionary<WorkToken, WorkflowEvent[]> _unsent = [];

    /// <summary>The waits that a look after their deadline has found unmet.</summary>
    private readonly HashSet<(string Id, int Task)> _unmetAfterDeadline = [];
    private long _worker = 1;

    /// <summary>How many looks were outdated when they were recorded.</summary>
    public int OvertakenLooks { get; private set; }

    public int Timeouts { get; private set; }

    /// <summary>How many waits have been spared a turn.</summary>
    public int SharedLooks { get; private set; }

    private bool HasSharedLook => _rig.State.Context.Open<WorkflowStore>().StateWaits.DueUnixMs != long.MaxValue;

    public void Run()
    {
        _rig.Connect(_worker);
        for (var step = 0; step < Steps; step++)
        {
            Step();
            if (_rng.Between(0, 19) == 0)
            {
                Settle();
                _ids.ForEach(CheckNoWakeUpIsLost);
            }
        }

        // Every state occurs now, and lasts until all have looked.
        for (var round = 0; round < Waits * (States + 1); round++)
        {
            Array.ForEach(Keys, key => Change(key, round % (States + 1) == States ? null : round % (States + 1)));
            Settle();
        }

        _ids.ForEach(CheckOutcome);
        Assert.True(_rig.WatchRows() == 0, $"seed {seed}: a watch has outlived its wait");
    }

    /// <summary>A wait without a target waits for a stream without events.</summary>
    private static (string Key, int? Target, int TimeoutMs) PlanOf(string id, int task)
    {
        var rng = new Rng(StableId.Of([id, $"{task}"]));
        var target = rng.Between(0, States);
        return (Keys[rng.Between(0, Keys.Length - 1)], target == States ? null : target, Math.Max(0, rng.Between(-2000, 3000)));
    }

    private static bool IsResult(WorkflowEvent item) => item.Kind is Kind.ActivityCompleted or Kind.ActivityFailed;

    private T Any<T>(IReadOnlyList<T> items) => items[_rng.Between(0, items.Count - 1)];

    private void Step()
    {
        switch (_rng.Between(0, 99))
        {
            case < 8:
                _ids.Add($"{seed}-{_ids.Count}");
                _rig.Start(_ids[^1]);
                break;
            case < 28:
                Change(Any(Keys), _rng.Between(0, States - 1));
                break;
            case < 33:
                Change(Any(Keys), state: null);
                break;
            case < 53 when Untaken() is [_, ..] turns:
                Replay(Any(turns));
                break;
            case < 73 when _unsent.Count > 0:
                Respond(Any([.. _unsent.Keys]));
                break;
            case < 90:
                _rig.NowUnixMs += _rng.Between(0, 300);
                Advance();
                break;
            case < 92:
                _rig.Do(new ExpireWorker(_worker, 0));
                _rig.Do(new ConnectWorker(WorkflowRig.WorkerOf(++_worker) with { Limits = WorkflowRig.Limits with { MaxAttempts = 100 } }));
                break;
            case < 94:
                _rig.Restart();
                break;
            case < 98 when _ids.Count > 0:
                _rig.Do(new SuspendWorkflow(Any(_ids), null));
                break;
            case < 100 when _ids.Count > 0:
                _rig.Do(_rng.Between(0, 1) == 0 ? new CancelWorkflow(Any(_ids), null) : new TerminateWorkflow(Any(_ids), null));
                break;
        }
    }

    private void Change(string key, int? state)
    {
        _states[key] = state;
        if (state is not null)
        {
            _rig.Append(key, $"{state}");
        }
        else if (bug == WaitBug.ErasureWakesNothing)
        {
            _rig.DoDueWork();
            _rig.Apply(new EraseStream(Topic, key));
            _rig.State.Context.Get<EventStore>().Watches.TakeWoken(int.MaxValue);
        }
        else
        {
            _rig.Apply(new EraseStream(Topic, key));
        }

        _kept[key].RemoveAll(_ => state is null);
        _kept[key].Add((_rig.VersionOf(key), state));
    }

    private void Advance()
    {
        if (bug == WaitBug.DeadlineNeedsNoLook)
        {
            _rig.Do(new TimeOutAtOnce());
        }

        if (_rig.HasWorkDue())
        {
            _rig.Pass(0);
        }
    }

    private List<LeasedItem> Untaken() => _rig.Held(_worker).FindAll(turn => !_unsent.ContainsKey(turn.Token));

    private void Replay(LeasedItem turn)
    {
        List<WorkflowEvent> events = [.. turn.Past!, .. turn.New];
        var begun = events.FindAll(each => each.IsAction);
        var open = begun.FindAll(wait => !events.Exists(each => IsResult(each) && each.TaskId == wait.TaskId));
        var due = open.FindAll(wait => turn.New.Any(each => each.Kind == Kind.LookDue && each.TaskId == wait.TaskId));
        if (events.Exists(each => each.Kind == Kind.ActivityFailed || each.Name == WorkflowNames.Cancel))
        {
            _unsent[turn.Token] = [WorkflowRig.Failed(WorkflowNames.CanceledException, "it was canceled")];
        }
        else if (open.Count == 0 && begun.Count == Waits)
        {
            _unsent[turn.Token] = [WorkflowRig.End()];
        }
        else
        {
            var added = open.Count == 0 ? Enumerable.Range(begun.Count, 2).Select(task => WaitOf(turn, task)).ToList() : [];
            _unsent[turn.Token] = [.. added, .. due.Concat(added).Select(wait => LookAt(turn, wait))];
        }
    }

    private static WorkflowEvent WaitOf(LeasedItem turn, int task)
    {
        var (key, _, timeoutMs) = PlanOf(turn.Id, task);
        return Wait(task, key, timeoutMs == 0 ? 0 : turn.New[0].AtUnixMs + timeoutMs);
    }

    private WorkflowEvent LookAt(LeasedItem turn, WorkflowEvent wait)
    {
        var (key, target, _) = PlanOf(turn.Id, wait.TaskId);
        var request = turn.New.Where(each => each.Kind == Kind.LookDue && each.TaskId == wait.TaskId).MaxBy(each => each.Tags is not null);
        long[][] seen = [.. request?.Data?.Split(' ').Select(pair => Array.ConvertAll(pair.Split(':'), long.Parse)) ?? []];
        var version = _rig.VersionOf(key);
        var ticket = request is null ? _rng.Between(1, int.MaxValue - 1) : seen[0][0];
        var isMet = WasMet(key, target, request is null ? version : seen[0][1]);
        if (request is null)
        {
            _began[(turn.Id, wait.TaskId)] = version;
        }

        if (!isMet && wait.DeadlineUnixMs() is > 0 and var deadline && deadline <= _rig.NowUnixMs)
        {
            _unmetAfterDeadline.Add((turn.Id, wait.TaskId));
        }

        if (_rng.Between(0, 4) > 0)
        {
            _held[ticket] = target;
        }

        var unmet = string.Concat(seen.Skip(1).Select(other =>
            bug == WaitBug.SharedLookPassesAll || (_held.TryGetValue(other[0], out var held) && !WasMet(key, held, other[1])) ? '1' : '0'));
        SharedLooks += unmet.Count(each => each == '1');
        var look = Look(wait.TaskId, version, isMet ? "met" : null) with { Target = key };
        return look.WithTag(WorkflowTags.Ticket, ticket).WithTag(WorkflowTags.Unmet, unmet);
    }

    private bool WasMet(string key, int? target, long seen) => _states[key] == target
        || (bug != WaitBug.OnlyTheCurrentStateIsTested && _kept[key].Exists(each => each.Version > seen && each.State == target));

    private void Respond(WorkToken token)
    {
        _unsent.Remove(token, out var response);
        OvertakenLooks += response!.Count(each => each.Kind == Kind.Looked && each.SeenVersion() != _rig.VersionOf(each.Target!));
        if (bug == WaitBug.ChangeAfterLookIsMissed)
        {
            response = Array.ConvertAll(
                response!, each => each.Kind == Kind.Looked ? each.WithTag(WorkflowTags.Seen, _rig.VersionOf(each.Target!)) : each);
        }

        // The token is stale if its worker was lost, or its instance was suspended or terminated.
        _rig.Apply(new CompleteWork(token, WorkKind.Turn, response!));
    }

    /// <summary>Runs all work that is due, and lets time pass for turns that pause after a lost worker.</summary>
    private void Settle()
    {
        _ids.ForEach(id => _rig.Do(new ResumeWorkflow(id, null)));
        bool IsBusy() => _unsent.Count > 0 || _rig.HasWorkDue() || HasSharedLook || _ids.Exists(id => _rig.Item(id) is not null);
        for (var round = 0; IsBusy(); round++)
        {
            Assert.True(round < 1000, $"seed {seed}: looks never end");
            _rig.NowUnixMs += _unsent.Count + Untaken().Count == 0 ? 100 : 0;
            Advance();
            Untaken().ForEach(Replay);
            _unsent.Keys.ToList().ForEach(Respond);
        }
    }

    private void CheckNoWakeUpIsLost(string id)
    {
        foreach (var wait in _rig.State.Context.Open<WorkflowStore>().Work.ItemsOf(id))
        {
            var (key, target, timeoutMs) = PlanOf(id, wait.Key.TaskId);
            Assert.True(_states[key] != target, $"seed {seed}: a wake-up is lost: wait {wait.Key.TaskId} of {id} is met, and still open");
            var hasPassed = _kept[key].Exists(each => each.Version >= _began[(id, wait.Key.TaskId)] && each.State == target);
            Assert.False(hasPassed, $"seed {seed}: a state is missed: wait {wait.Key.TaskId} of {id} was met, and is still open");
            Assert.True(timeoutMs == 0 || wait.Number > _rig.NowUnixMs, $"seed {seed}: a wait of {id} outlasts its deadline");
        }
    }

    private void CheckOutcome(string id)
    {
        var history = _rig.History(id).FindAll(each => each.Kind is not (Kind.Suspended or Kind.Resumed));
        var results = history.FindAll(IsResult);
        Assert.True(_rig.Info(id)!.Status.IsEnded(), $"seed {seed}: a wake-up is lost: {id} has not ended");
        Assert.True(history.Count <= MaxHistoryEvents, $"seed {seed}: looks have grown the history of {id} to {history.Count} events");
        Assert.True(results.DistinctBy(each => each.TaskId).Count() == results.Count, $"seed {seed}: a wait of {id} has two results");
        foreach (var timeout in results.Where(each => each.Data == StateWaits.TimedOut))
        {
            Timeouts++;
            Assert.True(_unmetAfterDeadline.Contains((id, timeout.TaskId)), $"seed {seed}: {id} has timed out without a late look");
        }
    }

    private sealed record TimeOutAtOnce : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows)
        {
            var due = workflows.Work.Due(int.MaxValue).FindAll(item => item is { Kind: WorkKind.Wait, State: WorkState.Delayed });
            due.ForEach(wait => workflows.Inboxes.Resolve(wait, WorkflowRig.Result(StateWaits.TimedOut)));
            return due.Count;
        }
    }
}
