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
}

/// <summary>
/// Instances of one large and two small customers, under limits that the seed picks, while workers are lost and leaders change. The
/// checks count what the workers get. A second replica never restarts, and must end with the same rows.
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
    private List<LeasedItem> _held = [];
    private LimitSettings _ofSteps = LimitSettings.None;
    private LimitSettings _ofFlows = LimitSettings.None;

    public void Run()
    {
        _ofSteps = new(_rng.Between(1, 4), 4 * _rng.Between(0, 2), _rng.Between(0, 2), 3 * _rng.Between(0, 1));
        _ofFlows = new(MaxConcurrent: 4, MaxConcurrentPerKey: _rng.Between(1, 2));
        Apply(new ChangeLimit(WorkKind.Activity, "step", LimitChange.Declare, _ofSteps));
        Apply(new ChangeLimit(WorkKind.Turn, "flow", LimitChange.Declare, _ofFlows));
        Array.ForEach(_workers, Connect);
        Start("big");
        for (var step = 0; step < 200; step++)
        {
            Disturb();
            Work();
        }

        for (var step = 0; _open.Count > 0; step++)
        {
            Require(step < 2000, "a slot has leaked: work waits for ever");
            Work();
        }

        Pass(10_000);
        Require(!_rig.Rows().Exists(row => row[..3] is "150" or "171" or "172" or "174" or "175"), "a slot has leaked");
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
                Apply(new ExpireWorker(_workers[place], Renewals: 0));
                _workers[place] += 2;
                Connect(_workers[place]);
                break;
            case 5:
                _rig.Restart();
                _rig.Term = new(_rig.Term.Value + 1);
                Plant(FlowBug.NewLeaderForgetsSlots);
                Plant(FlowBug.NewLeaderForgetsRates);
                break;
            case 6 when _open.Count > 2:
                Apply(new TerminateWorkflow(_open[_rng.Between(0, _open.Count - 1)], null));
                break;
            case 7 when _held.Count > 0:
                Apply(new AbandonWork(_held[0].Token, _held[0].Kind, "busy"));
                break;
            case 8 when _grants.Count > 0:
                // Most of these attempts have ended, or were lost with their workers.
                Apply(new CompleteWork(_grants.Keys.ElementAt(_rng.Between(0, _grants.Count - 1)), WorkKind.Activity, [Result()]));
                break;
        }
    }

    private void Work()
    {
        if (_held.Count == 0 || _rng.Between(0, 2) == 0)
        {
            Pass(_rng.Between(0, 150));
            return;
        }

        var item = _held[_rng.Between(0, _held.Count - 1)];
        Apply(new CompleteWork(item.Token, item.Kind, item.Kind == WorkKind.Activity ? [Result()] : ResponseTo(item)));
    }

    private WorkflowEvent[] ResponseTo(LeasedItem turn)
    {
        var steps = KeyOf(turn.Id) == "big" ? 30 : 2;
        if (turn.Past is [])
        {
            string[] tags = bug == FlowBug.KeysShareOneQueue ? [WorkflowTags.Key, "all"] : [];
            return [.. Enumerable.Range(0, steps).Select(task => Tagged(task, "step", tags))];
        }

        return turn.Past!.Concat(turn.New).Count(each => each.Kind == WorkflowEventKind.ActivityCompleted) == steps ? [End()] : [];
    }

    private void Start(string key)
    {
        _open.Add($"{key} {_rig.State.Applied.Index.Value}");
        Apply(new StartWorkflow(_open[^1], "flow", null) { Tags = new Dictionary<string, string> { [WorkflowTags.Key] = key } });
    }

    private void Connect(long id) => Apply(new ConnectWorker(WorkerOf(id, slots: 3) with { Limits = Limits with { MaxAttempts = 100 } }));

    /// <summary>Like a leader, this proposes nothing unless the rules say that something is due.</summary>
    private void Pass(long ms)
    {
        _rig.NowUnixMs += ms;
        if (_rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs <= _rig.NowUnixMs)
        {
            Apply(new AdvanceWorkflows(0));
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
        var running = _held.FindAll(item => item.Kind == WorkKind.Activity);
        foreach (var item in running.Where(each => _grants.TryAdd(each.Token, (KeyOf(each.Id), _rig.NowUnixMs))))
        {
            CheckFairness(KeyOf(item.Id), running);
        }

        CheckCounts(running.Select(item => KeyOf(item.Id)), _ofSteps.MaxConcurrent, _ofSteps.MaxConcurrentPerKey, "too many run at once");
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

    private void CheckFairness(string served, List<LeasedItem> running)
    {
        var work = _rig.State.Context.Open<WorkflowStore>().Work;
        foreach (var key in Keys)
        {
            var isServed = key == served || running.Exists(item => KeyOf(item.Id) == key);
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
