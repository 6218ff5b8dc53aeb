using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>
/// Runs workflows on workers that die, stop, reconnect, stall, abandon items and respond late or twice, while an operator suspends
/// instances. Changed code is deployed and rolled back, so that both run at once. A second replica restarts from snapshots, and must keep
/// the same rows. When the faults stop, each instance must complete on the code that has begun it. Workers keep histories, and mostly
/// run the early turns that they are offered.
/// </summary>
internal sealed class WorkflowSimulation(ulong seed, WorkflowBug bug)
{
    private const int Steps = 400;
    private const int MaxStarts = 8;
    private const int Slots = 3;

    private readonly Rng _rng = new(seed);
    private readonly WorkflowRig _rig = new();
    private readonly WorkflowRig _replica = new();
    private readonly SortedDictionary<long, long> _lastSent = [];
    private readonly List<LeasedItem> _running = [];
    private readonly Dictionary<(string Id, WorkKind Kind, int Task), WorkToken> _latest = [];
    private readonly HashSet<long> _changedWorkers = [];
    private readonly Dictionary<long, HistoryKeeper> _streams = [];

    /// <summary>The attempts of activities that have not reported or given their item back.</summary>
    private readonly HashSet<WorkToken> _silent = [];
    private bool _isChangeDeployed;
    private int _starts;
    private long _workers;

    public int StaleResponses { get; private set; }

    public int LateResults { get; private set; }

    public int EarlyTurns { get; private set; }

    public int DroppedEarlyTurns { get; private set; }

    public int Mismatches { get; private set; }

    private IReadOnlyList<WorkflowInfo> Instances => _rig.Ask<WorkflowPage>(new WorkflowsQuery(1000)).Workflows;

    /// <exception cref="InvalidOperationException">An invariant is broken. The message names it and the seed.</exception>
    public void Run()
    {
        for (var step = 0; step < Steps; step++)
        {
            Step();
        }

        CheckCommits();
        Heal(isChanged: false);
        Require(Instances.All(each => each.Status == WorkflowStatus.Completed || NeedsChangedCode(each.Id)), "a rollback has not helped");
        for (var deployment = 1; deployment < 20 && Instances.Any(each => !each.Status.IsEnded()); deployment++)
        {
            Heal(isChanged: deployment % 2 == 1);
        }

        Check();
    }

    private static (string, WorkKind, int) NameOf(LeasedItem item) =>
        (item.Id, item.Kind, item.Kind == WorkKind.Activity ? item.New[0].TaskId : 0);

    private void Step()
    {
        var (worker, instance) = (_lastSent.Keys.ElementAtOrDefault(_rng.Between(0, 2)), $"w{_rng.Between(0, MaxStarts - 1)}");
        var item = _running.Count == 0 ? null : _running[_rng.Between(0, _running.Count - 1)];
        switch (_rng.Between(0, 99))
        {
            case < 8 when _starts < MaxStarts:
                Apply(new StartWorkflow($"w{_starts++}", "flow", null));
                break;
            case < 16 when _lastSent.Count < 3:
                Connect();
                break;
            case >= 16 and < 20 when _lastSent.Remove(worker, out var lastSent):
                Apply(_rng.Between(0, 3) switch
                {
                    0 => new ExpireWorker(worker, 0),
                    1 => new StopWorker(worker, HasStopped: true),
                    var way => new DisconnectWorker(worker, lastSent) { IsOrderly = way == 2 },
                });
                break;
            case >= 20 and < 23:
                Apply(new SuspendWorkflow(instance, null));
                break;
            case >= 23 and < 30:
                Apply(new ResumeWorkflow(instance, null));
                break;
            case >= 30 and < 32:
                _replica.Restart();
                break;
            case >= 32 and < 35 when item is not null:
                _silent.Remove(item.Token);
                Apply(new AbandonWork(item.Token, item.Kind, "not now"));
                break;
            case >= 35 and < 38:
                _isChangeDeployed = !_isChangeDeployed;
                break;
            case 38 when item is not null:
                Apply(new ConfirmAttempts([item.Token], [item.Token]));
                break;
            case 39:
                Apply(new ResolveWork(instance, WorkAction.Retry));
                break;
            case >= 40 and < 88 when item is not null:
                Respond(item, isRepeatedLater: _rng.Between(0, 4) == 0);
                break;
            default:
                Pass(_rng.Between(0, 30) == 0 ? WorkflowRig.Limits.ActivityTimeoutMs : _rng.Between(1, 700));
                break;
        }
    }

    private void Connect()
    {
        _lastSent[++_workers] = 0;
        _streams[_workers] = new(_rig, _workers, maxWeight: 16 << 10);
        if (_isChangeDeployed)
        {
            _changedWorkers.Add(_workers);
        }

        Apply(new ConnectWorker(WorkflowRig.WorkerOf(_workers, Slots)));
    }

    private void Pass(long ms)
    {
        _replica.NowUnixMs = _rig.NowUnixMs += ms;
        Apply(new AdvanceWorkflows(0));
    }

    private void Respond(LeasedItem item, bool isRepeatedLater)
    {
        var response = ScriptedWorkflow.Run(item, isChanged: _changedWorkers.Contains(item.Token.Worker));
        var isLatest = _latest[NameOf(item)] == item.Token;
        var mustCount = _silent.Remove(item.Token) && _rig.Item(item.Id, item.New[0].TaskId) is not null;
        Mismatches += response is [.., { Status: WorkflowStatus.Failed }] ? 1 : 0;
        if (!isRepeatedLater)
        {
            _running.Remove(item);
        }

        if (item.Kind == WorkKind.Turn && response.Length > 1 && _rng.Between(0, 1) == 0)
        {
            Apply(new StageWork(item.Token, item.Kind, 0, response[..1]));
            response = response[1..];
        }
        else if (item.Kind == WorkKind.Turn && response.Length > 1)
        {
            // Replaces a part that an earlier copy of this response has left.
            Apply(new StageWork(item.Token, item.Kind, 0, []));
        }

        var completion = new CompleteWork(item.Token, item.Kind, response);
        var isAccepted = item.NextTurn is not null && _rng.Between(0, 4) > 0 ? ApplyEarly(completion, item) : Apply(completion, item);
        Require(isLatest || !isAccepted || item.Kind == WorkKind.Activity, $"a stale worker was accepted for {NameOf(item)}");
        Require(isAccepted || !mustCount, $"the first result was dropped for {NameOf(item)}");
        LateResults += mustCount && !isLatest ? 1 : 0;
        StaleResponses += isLatest ? 0 : 1;
    }

    /// <summary>The history must gain nothing, or exactly what the early turn has read and asked for.</summary>
    private bool ApplyEarly(CompleteWork completion, LeasedItem activity)
    {
        var offered = activity.NextTurn!;
        var start = offered.New[0] with { AtUnixMs = _rig.NowUnixMs - (_rng.Between(0, 3) == 0 ? _rng.Between(-200, 1200) : 0) };
        var turn = offered with { New = [start, completion.Events[0] with { TaskId = activity.New[0].TaskId }] };
        var response = ScriptedWorkflow.Run(turn, isChanged: _changedWorkers.Contains(activity.Token.Worker));
        if (_rng.Between(0, 5) == 0)
        {
            // This changes nothing but the history, which the other faults rarely do.
            Apply(new SuspendWorkflow(turn.Id, null));
            Apply(new ResumeWorkflow(turn.Id, null));
        }

        var before = WorkflowRig.Digest(_rig.History(turn.Id));
        var isAccepted = Apply(completion with { NextTurn = new(turn.History!, start.AtUnixMs, response) }, activity);
        var after = WorkflowRig.Digest(_rig.History(turn.Id));
        Require(after == before || after == WorkflowRig.Digest([.. turn.Past!, .. turn.New, .. response]), "an outdated turn has counted");
        EarlyTurns += after == before ? 0 : 1;
        DroppedEarlyTurns += after == before ? 1 : 0;
        return isAccepted;
    }

    /// <summary>Returns whether the operation has changed something. Workers receive their new leases at once.</summary>
    private bool Apply(WorkflowOperation operation, LeasedItem? item = null)
    {
        operation = PlantedWorkflowBugs.Plant(bug, operation, item);
        var (result, copy) = (_rig.Apply(operation), _replica.Apply(operation));
        Require(result.Rejection == copy.Rejection && result.Results.SequenceEqual(copy.Results), "the replicas give different results");
        foreach (var leased in _lastSent.ToList().SelectMany(worker => _streams[worker.Key].Receive()))
        {
            (_lastSent[leased.Token.Worker], _latest[NameOf(leased)]) = (leased.Token.Lease, leased.Token);
            _running.Add(leased);
            if (leased.Kind == WorkKind.Activity)
            {
                _silent.Add(leased.Token);
            }
        }

        var work = _rig.State.Context.Open<WorkflowStore>().Work;
        Require(work.Workers.All(each => Math.Max(each.Held(WorkKind.Turn), each.Held(WorkKind.Activity)) <= Slots), "a worker overflows");
        var isReserved = work.Firsts.Any(first => first.RunsAlone);
        Require(isReserved || !work.Firsts.Any(first => work.Workers.Any(each => each.CanTake(QueueName.Of(first)))), "a worker idles");
        return result.Results is [WorkflowOutcome { Changed: > 0 }];
    }

    private bool HasBegunOnChangedCode(string id) => _rig.History(id).Exists(each => each.Name == ScriptedWorkflow.AddedStep);

    /// <summary>Such an instance also holds up its parent, and those that wait for its lock.</summary>
    private bool NeedsChangedCode(string id) => Instances.Any(each => !each.Status.IsEnded() && HasBegunOnChangedCode(each.Id)
        && (each.Id == id || each.ParentId == id || _rig.History(each.Id).Exists(item => item.Kind == Kind.LockRequested)));

    /// <summary>Replaces all workers with one that has this code.</summary>
    private void Heal(bool isChanged)
    {
        foreach (var worker in _lastSent.Keys.ToList())
        {
            _lastSent.Remove(worker);
            Apply(new StopWorker(worker, HasStopped: true));
        }

        _isChangeDeployed = isChanged;
        Connect();
        for (var round = 0; round < 25 && Instances.Any(each => !each.Status.IsEnded()); round++)
        {
            Instances.Where(each => each.Status == WorkflowStatus.Suspended).ToList()
                .ForEach(each => Apply(new ResumeWorkflow(each.Id, null)));
            _rig.Parked().ToList().ForEach(each => Apply(new RetryParkedWork(each.Id)));
            while (_running is [var first, ..])
            {
                Respond(first, isRepeatedLater: false);
            }

            Pass(10_000);
        }
    }

    /// <summary>The data of a commit names its step in the code.</summary>
    private void CheckCommits()
    {
        var commits = Instances.SelectMany(each => _rig.History(each.Id).Where(item => item.Name == WorkflowNames.Commit)
            .Select(item => (each.Id, item.Data))).ToList();
        Require(commits.Distinct().Count() == commits.Count, "a commit has taken effect twice");
        Require(_rig.State.Counts.LastOffsetOf("t").Value == commits.Count, "a commit has not published exactly once");
    }

    private void Check()
    {
        CheckCommits();
        var histories = Instances.ToDictionary(each => each.Id, each => _rig.History(each.Id));
        foreach (var (id, history) in histories)
        {
            var results = history.Where(ScriptedWorkflow.IsResult).ToLookup(each => each.TaskId);
            Require(results.All(each => each.Count() == 1), $"a result is recorded twice in {id}");
            foreach (var timer in history.Where(each => each.Kind == Kind.TimerCreated))
            {
                Require(results[timer.TaskId].Any(), $"a timer is lost in {id}");
                Require(results[timer.TaskId].First().AtUnixMs >= timer.DueUnixMs, $"a timer has fired early in {id}");
            }
        }

        var counter = _rig.Ask<EntityPage>(new EntityQuery(ScriptedWorkflow.Counter, WithState: true)).Entities;
        Require(Instances.All(each => each.Status == WorkflowStatus.Completed), "an instance has not completed");
        Require(counter is [{ LockedBy: null } only] && only.State == $"{histories.Count}", "a call has not counted exactly once");
        Require(_rig.Ask<WorkflowCounts>(new WorkflowCountsQuery()) is { Leased: 0, Queued: 0, Parked: 0 }, "work is left over");
        Require(!_rig.Rows().Exists(row => row[..3] is "148" or "168" or "169" or "170"), "an item or an index row is left over");
        Require(_rig.Rows().SequenceEqual(_replica.Rows()), "the replicas have different rows");
    }

    private void Require(bool holds, string problem)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"seed {seed}: {problem}");
        }
    }
}
