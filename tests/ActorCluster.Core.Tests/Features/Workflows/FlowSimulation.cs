using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public enum FlowBug
{
    None,
    NewLeaderForgetsSlots,
    NewLeaderForgetsRates,
    LostWorkerKeepsSlots,
    KeysShareOneQueue,
    SlotEndsWithLease,
    LastDeclarationWins,
    ClaimsNeverExpire,
}

/// <summary>
/// Instances of one large and two small customers, under limits that the seed picks, while workers are lost and leaders change. The
/// second worker declares looser limits. The checks count what the workers run, also after a timeout or the end of its instance.
/// A second replica never restarts, and must end with the same rows.
/// </summary>
internal sealed class FlowSimulation(ulong seed, FlowBug bug)
{
    /// <summary>A waiting key may go to the back once, so each other key can pass it twice. Its own limit can cost it more turns.</summary>
    private const int MaxOvertakes = 8;

    private static readonly string[] Keys = ["big", "ann", "bob"];

    private readonly WorkflowRig _rig = new();
    private readonly WorkflowRig _steady = new();
    private readonly Rng _rng = new(seed);
    private readonly long[] _workers = [1, 2];
    private readonly List<string> _open = [];
    private readonly HashSet<string> _begun = [];
    private readonly Dictionary<WorkToken, (string Key, long AtUnixMs)> _grants = [];
    private readonly Dictionary<string, int> _overtakes = Keys.ToDictionary(key => key, _ => 0);
    private readonly ClaimUpkeep _upkeep = new(TimeSpan.FromSeconds(5), Limits.ActivityTimeoutMs);

    /// <summary>The attempts that a living worker has received and not finished.</summary>
    private readonly List<LeasedItem> _running = [];
    private List<LeasedItem> _held = [];
    private LimitSettings _ofSteps = LimitSettings.None;
    private LimitSettings _ofFlows = LimitSettings.None;

    public void Run()
    {
        _ofSteps = new(_rng.Between(1, 4), 4 * _rng.Between(0, 2), _rng.Between(0, 2), 3 * _rng.Between(0, 1));
        _ofFlows = new(MaxConcurrent: 4, MaxConcurrentPerKey: _rng.Between(1, 2));
        _upkeep.LeadershipChanged(isLeader: true);
        Array.ForEach(_workers, Connect);
        Start("big");
        for (var step = 0; step < 200; step++)
        {
            Disturb();
            Work();
        }

        for (var step = 0; _open.Count + _running.Count > 0; step++)
        {
            Require(step < 2000, "a slot has leaked: work waits for ever");
            Work();
        }

        Array.ForEach(_workers, id => Apply(new StopWorker(id, HasStopped: true)));
        Pass(0);
        Pass(10_000);
        Pass(10_000);
        Require(!_rig.Rows().Exists(row => row[..3] is "150" or "166" or "167" or "171" or "172" or "174" or "175"), "a slot has leaked");
        Require(_rig.Rows().SequenceEqual(_steady.Rows()), "a restart has changed the rows");
    }

    private static string KeyOf(string id) => id[..3];

    private void Disturb()
    {
        switch (_rng.Between(0, 39))
        {
            case 0 or 1 or 2:
                Start(Keys[_rng.Between(_open.Exists(id => KeyOf(id) == "big") ? 1 : 0, 2)]);
                break;
            case 3 or 4:
                var place = _rng.Between(0, 1);
                Plant(FlowBug.LostWorkerKeepsSlots, _workers[place]);
                _running.RemoveAll(item => item.Token.Worker == _workers[place]);
                Apply(new ExpireWorker(_workers[place], Renewals: 0));
                _workers[place] += 2;
                Connect(_workers[place]);
                break;
            case 5:
                _rig.Restart();
                _rig.Term = new(_rig.Term.Value + 1);
                _upkeep.LeadershipChanged(isLeader: true);
                Plant(FlowBug.NewLeaderForgetsSlots);
                Plant(FlowBug.NewLeaderForgetsRates);
                break;
            case 6 when _open.Count > 2:
                var ended = _open[_rng.Between(0, _open.Count - 1)];
                Apply(new TerminateWorkflow(ended, null));
                Apply(new PurgeWorkflow(ended));
                break;
            case 7 when _held.Count > 0:
                Apply(new AbandonWork(_held[0].Token, _held[0].Kind, "busy"));
                break;
            case 8 when _grants.Count > 0:
                // Most of these attempts have ended, or were lost with their workers.
                Apply(new CompleteWork(_grants.Keys.ElementAt(_rng.Between(0, _grants.Count - 1)), WorkKind.Activity, [Result()]));
                break;
            case 9 when _running.Count > 0:
                _running.RemoveAt(0); // Its response is lost.
                break;
            case 10 when _running.Count > 0:
                Apply(new ResolveWork(_running[0].Id, WorkAction.Retry) { TaskId = _running[0].New[0].TaskId });
                break;
            case 11:
                for (var halfSeconds = _rng.Between(1, 16); halfSeconds > 0; halfSeconds--)
                {
                    Pass(500);
                }

                break;
        }
    }

    private void Work()
    {
        List<LeasedItem> items = [.. _held.Where(each => each.Kind == WorkKind.Turn), .. _running];
        if (items.Count == 0 || _rng.Between(0, 2) == 0)
        {
            Pass(_rng.Between(0, 150));
            return;
        }

        var item = items[_rng.Between(0, items.Count - 1)];
        Apply(new CompleteWork(item.Token, item.Kind, item.Kind == WorkKind.Activity ? [Result()] : ResponseTo(item)));
    }

    private WorkflowEvent[] ResponseTo(LeasedItem turn)
    {
        var steps = KeyOf(turn.Id) == "big" ? 30 : 2;
        if (turn.Past is [])
        {
            string[] tags = bug == FlowBug.KeysShareOneQueue ? [WorkflowTags.Key, "all"] : [];
            return [.. Enumerable.Range(0, steps).Select(task => Tagged(task, "step", [.. tags, WorkflowTags.Timeout, "1000"]))];
        }

        var kinds = turn.Past!.Concat(turn.New).Select(each => each.Kind);
        return kinds.Count(kind => kind is WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed) == steps ? [End()] : [];
    }

    private void Start(string key)
    {
        _open.Add($"{key} {_rig.State.Applied.Index.Value}");
        Apply(new StartWorkflow(_open[^1], "flow", null) { Tags = new Dictionary<string, string> { [WorkflowTags.Key] = key } });
    }

    private void Connect(long id)
    {
        var isStrict = id % 2 == 1;
        ChangeLimit[] limits =
        [
            new(WorkKind.Activity, "step", LimitChange.Declare, isStrict ? _ofSteps : new(MaxConcurrent: 30, PerSecond: 0)),
            new(WorkKind.Turn, "flow", LimitChange.Declare, isStrict ? _ofFlows : LimitSettings.None),
        ];
        Apply(new ConnectWithLimits(limits, WorkerOf(id, slots: 3) with { Limits = Limits with { MaxAttempts = 100 } }));
        if (bug == FlowBug.LastDeclarationWins)
        {
            Array.ForEach(limits, Apply);
        }
    }

    /// <summary>Like a leader, this proposes nothing unless the rules say that something is due.</summary>
    private void Pass(long ms)
    {
        _rig.NowUnixMs += ms;
        if (_rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs <= _rig.NowUnixMs)
        {
            Apply(new AdvanceWorkflows(0));
        }

        Plant(FlowBug.SlotEndsWithLease);
        if (_rig.Ask<UnwantedAttempts>(new UnwantedAttemptsQuery(_running.ConvertAll(item => item.Token))).Overruns is [_, ..] reported)
        {
            Apply(new ConfirmAttempts([], reported));
        }

        if (bug != FlowBug.ClaimsNeverExpire)
        {
            var duties = _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0));
            _upkeep.Decide(duties, _ => false, TimeSpan.FromMilliseconds(_rig.NowUnixMs), _rig.NowUnixMs).ForEach(Apply);
        }
    }

    private void Plant(FlowBug planted, long worker = 0)
    {
        if (bug == planted)
        {
            Apply(new Mistake(bug, worker));
        }
    }

    private void Apply(WorkflowOperation operation)
    {
        _steady.NowUnixMs = _rig.NowUnixMs;
        _steady.Term = _rig.Term;
        _steady.Apply(operation);
        _rig.Apply(operation);
        _held = [.. _workers.SelectMany(worker => _rig.Held(worker))];
        _open.RemoveAll(id => _rig.Info(id)!.Status.IsEnded());
        _begun.UnionWith(_held.Select(item => item.Id));
        _running.RemoveAll(item => item.Token == (operation as LeaseOperation)?.Token);
        var leased = _held.FindAll(item => item.Kind == WorkKind.Activity);
        foreach (var item in leased.Where(each => _grants.TryAdd(each.Token, (KeyOf(each.Id), _rig.NowUnixMs))))
        {
            _running.Add(item);
            CheckFairness(KeyOf(item.Id), leased);
        }

        CheckCounts(_running.Select(item => KeyOf(item.Id)), _ofSteps.MaxConcurrent, _ofSteps.MaxConcurrentPerKey, "too many run at once");
        CheckCounts(_open.Intersect(_begun).Select(KeyOf), _ofFlows.MaxConcurrent, _ofFlows.MaxConcurrentPerKey, "too many run at once");
        CheckCounts(GrantsOfLastSecond(), _ofSteps.PerSecond, _ofSteps.PerSecondPerKey, "too many begin in a second");
    }

    private IEnumerable<string> GrantsOfLastSecond() =>
        _grants.Values.Where(grant => grant.AtUnixMs > _rig.NowUnixMs - 1000).Select(grant => grant.Key);

    private void CheckCounts(IEnumerable<string> keys, double? most, double? mostPerKey, string finding)
    {
        List<int> counts = [.. keys.CountBy(key => key).Select(each => each.Value)];
        Require((most == 0 || counts.Sum() <= most) && (mostPerKey == 0 || counts.TrueForAll(count => count <= mostPerKey)), finding);
    }

    private void CheckFairness(string served, List<LeasedItem> leased)
    {
        var work = _rig.State.Context.Open<WorkflowStore>().Work;
        foreach (var key in Keys)
        {
            var isServed = key == served || leased.Exists(item => KeyOf(item.Id) == key) || work.Overruns.All.Any(each => each.Key == key);
            var waits = !isServed && _open.Where(id => KeyOf(id) == key).SelectMany(work.ItemsOf)
                .Any(item => item is { Kind: WorkKind.Activity, State: Core.Workflows.Dispatch.WorkState.Queued });
            _overtakes[key] = waits ? _overtakes[key] + 1 : 0;
            Require(_overtakes[key] <= MaxOvertakes, "a key starves");
        }
    }

    private void Require(bool holds, string finding) => Assert.True(holds, $"seed {seed}: {finding}");

    /// <summary>Leaves the state that a wrong rule would.</summary>
    private sealed record Mistake(FlowBug Bug, long Worker) : WorkflowOperation
    {
        protected override int Change(WorkflowStore workflows)
        {
            if (Bug == FlowBug.LostWorkerKeepsSlots)
            {
                var leases = workflows.Work.FindWorker(Worker)!.After(0).ToList();
                leases.ForEach(item => workflows.Work.Update(item with { HoldsSlot = false }));
            }
            else if (Bug == FlowBug.SlotEndsWithLease)
            {
                Array.ForEach(workflows.Work.Workers, each => workflows.Work.Overruns.EndAfter(each.Worker.Id, lease: 0));
            }
            else if (Bug == FlowBug.NewLeaderForgetsRates)
            {
                workflows.Work.Limits.MoveBackTo(1);
            }
            else
            {
                var usage = LimitUsage.Load(workflows.Store, LimitId.Of(WorkKind.Activity, "step"), key: null);
                usage.Running = 0;
                usage.Save(workflows.Store);
            }

            return 0;
        }
    }
}
