using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class FlowControlTests
{
    private readonly WorkflowRig _rig = new();

    [Fact]
    public void A_limit_holds_across_workers_and_counts_the_attempts_that_already_run()
    {
        _rig.Connect(slots: 2);
        Call("a", count: 6);
        _rig.Limit(new(MaxConcurrent: 3));
        _rig.Connect(2);
        Assert.Equal(("step, step", "step"), (_rig.Running(), _rig.Running(2)));
        Assert.Contains("activity 'step', held by its limit of 3 at once", WaitsOf("a"));
        Assert.True(_rig.Ask<LimitList>(new LimitsQuery()).Limits is [{ Running: 3, Waiting: 3 }]);
        Assert.Empty(_rig.Ask<WorkAges>(new WorkAgesQuery()).Queues);

        _rig.Limit(null, LimitChange.Delete);
        Assert.Equal(4, _rig.Held(2).Count);
    }

    [Fact]
    public void An_operators_values_and_pause_outlast_a_declaration()
    {
        _rig.Connect();
        _rig.Limit(null, LimitChange.Pause);
        _rig.Limit(new(MaxConcurrent: 1), LimitChange.Set);
        _rig.Limit(new(MaxConcurrent: 2));
        Call("a", count: 3);
        _rig.Pass(2 * Limits.ActivityTimeoutMs);
        Assert.Contains("activity 'step', which an operator has paused", WaitsOf("a"));
        Assert.Equal(1, _rig.Ask<WorkAges>(new WorkAgesQuery()).Paused);

        _rig.Limit(null, LimitChange.Resume);
        Assert.Equal(("step", 1), (_rig.Running(), _rig.Item("a", 0)!.Attempt));
        _rig.Limit(null, LimitChange.Reset);
        Assert.Equal("step, step", _rig.Running());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rate_spaces_the_attempts_and_survives_a_clock_that_is_set_back(bool isPerKey)
    {
        _rig.Connect();
        _rig.Limit(isPerKey ? new(PerSecondPerKey: 5) : new(PerSecond: 5));
        Call("a", count: 7, key: "ann");
        var began = _rig.NowUnixMs;
        while (_rig.Held().Count < 6)
        {
            _rig.Pass(DueUnixMs() - _rig.NowUnixMs);
        }

        Assert.Equal([0, 184, 388, 592, 796, 1000], Enumerable.Range(0, 6).Select(task => _rig.Item("a", task)!.SinceUnixMs - began));
        Assert.Contains($"activity 'step', held by its limit of 5 a second{(isPerKey ? " for key 'ann'" : "")}", WaitsOf("a"));
        _rig.Apply(new ResetTime(1000));
        Assert.Equal(1184, DueUnixMs());
    }

    [Fact]
    public void One_instance_runs_for_each_key_also_if_it_was_started_before_the_limit_or_is_rewound()
    {
        foreach (var id in new[] { "ann 1", "ann 2", "bob 1", "ann 3" })
        {
            _rig.Do(new StartWorkflow(id, "flow", $$$"""{"Customer": {"Id": "{{{id[..3]}}}"}}"""));
        }

        _rig.Limit(new(MaxConcurrentPerKey: 1, KeyFrom: "customer.id"), kind: WorkKind.Turn);
        _rig.Connect();
        _rig.Turn("bob 1");
        _rig.Turn("ann 1", new WorkflowEvent(WorkflowEventKind.Continued));
        Assert.Equal(["workflow 'flow', held by its limit of 1 at once for key 'ann'"], WaitsOf("ann 2"));

        _rig.Turn("ann 1", Failed("Bug", "no address"));
        _rig.Do(new RewindWorkflow("ann 1", null));
        _rig.Do(new CancelWorkflow("ann 3", null));
        Assert.Equal("ann 2", Assert.Single(_rig.Held()).Id);
        _rig.Do(new TerminateWorkflow("ann 2", null));
        Assert.Equal("ann 1", Assert.Single(_rig.Held()).Id);
    }

    [Fact]
    public void A_change_reaches_more_keys_than_one_entry_handles()
    {
        const int keys = 1100;
        _rig.Connect(slots: 10_000);
        _rig.Limit(null, LimitChange.Pause);
        _rig.Start("a");
        _rig.Turn("a", [.. Enumerable.Range(0, 2 * keys).Select(task => Activity(task) with { Data = $"[{task % keys}]" })]);
        foreach (var most in new[] { 1, 2 })
        {
            _rig.Limit(new(MaxConcurrentPerKey: most, KeyFrom: "$"));
            _rig.Limit(null, LimitChange.Resume);
            while (DueUnixMs() <= _rig.NowUnixMs)
            {
                _rig.Pass(0);
            }

            Assert.Equal(most * keys, _rig.Held().Count);
        }
    }

    [Fact]
    public void Higher_priorities_go_first_and_keys_take_turns_without_any_limit()
    {
        _rig.Connect(slots: 1);
        Call("first", count: 1);
        Call("low", count: 1, priority: -1);
        Call("a", count: 3, key: "ann");
        Call("b", count: 2, key: "bob");
        Call("urgent", count: 1, priority: 1);

        Assert.Equal("first urgent a b b a a low", FinishInOrder(8));
    }

    [Theory]
    [InlineData(null, "ann")]
    [InlineData("ann", null)]
    public void Work_without_a_key_takes_turns_with_the_keys(string? ofBacklog, string? ofOther)
    {
        _rig.Connect(slots: 1);
        Call("backlog", count: 50, ofBacklog);
        Call("other", count: 1, ofOther);

        Assert.Contains("other", FinishInOrder(3));
    }

    [Fact]
    public void An_invalid_priority_fails_its_activity_and_an_invalid_limit_is_refused()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", Tagged(0, "step", WorkflowTags.Priority, "high"));
        Assert.Contains("a priority must be", _rig.TurnOf("a").New[^1].Failure?.Message);

        LimitSettings[] invalid = [new(MaxConcurrent: -1), new(PerSecond: double.NaN), new(Priority: 101), new(KeyFrom: "\n")];
        Assert.All(invalid, each => Assert.NotNull(_rig.Apply(new ChangeLimit(WorkKind.Turn, "flow", LimitChange.Set, each)).Rejection));
    }

    [Fact]
    public void Another_key_gets_the_next_slot_at_a_cost_that_does_not_grow_with_the_backlog()
    {
        Assert.Equal(CostBehind(100), CostBehind(Tier.Pick(3000, 100_000)));

        static long CostBehind(int backlog)
        {
            var store = new Kv.MeteredStore();
            var rig = new WorkflowRig(store: store);
            rig.Connect();
            rig.Limit(new(MaxConcurrent: 1));
            for (var instance = 0; instance <= backlog / 100; instance++)
            {
                rig.Start($"{instance}");
                rig.Turn($"{instance}", [.. Enumerable.Range(0, 100).Select(task => Tagged(task, "step", WorkflowTags.Key, "campaign"))]);
            }

            rig.Start("other");
            rig.Turn("other", Tagged(0, "step", WorkflowTags.Key, "other"));
            return store.ReadsOf(() =>
            {
                rig.Finish("0", 0, Result());
                rig.Finish("other", 0, Result());
                rig.Finish("0", 1, Result());
            });
        }
    }

    private long DueUnixMs() => _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs;

    /// <summary>Starts an instance whose activities inherit its key and priority.</summary>
    private void Call(string id, int count, string? key = null, int priority = 0)
    {
        Dictionary<string, string> tags = key is null ? [] : new() { [WorkflowTags.Key] = key };
        tags[WorkflowTags.Priority] = priority.ToString(System.Globalization.CultureInfo.InvariantCulture);
        _rig.Do(new StartWorkflow(id, "flow", null) { Tags = tags });
        _rig.Turn(id, [.. Enumerable.Range(0, count).Select(task => Activity(task))]);
    }

    private string FinishInOrder(int count)
    {
        List<string> ids = [];
        while (ids.Count < count)
        {
            var running = Assert.Single(_rig.Held(), item => item.Kind == WorkKind.Activity);
            _rig.Complete(running, Result());
            ids.Add(running.Id);
        }

        return string.Join(' ', ids);
    }

    private IEnumerable<string> WaitsOf(string id) =>
        _rig.Ask<WorkflowFound>(new WorkflowQuery(id, false) { Waits = WaitDepth.ForOne }).Workflow!.Waits.Select(wait => wait.Text);
}
