using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>The test stands for the workers' nodes, and moves the circuits. Worker 1 runs the turns; the others run "step".</summary>
public sealed class ActivityCircuitTests
{
    private const long TimeoutMs = 500;

    private WorkflowRig _rig = new();

    public ActivityCircuitTests() => ConnectWorkers();

    [Fact]
    public void Work_goes_to_the_closed_circuits_and_otherwise_waits_without_a_timer()
    {
        Connect(3);
        Call("failing");
        Respond(Failure());
        Move(CircuitStage.Open);
        Call("a", count: 3);
        Assert.Equal((0, 3), (_rig.Held(2).Count, _rig.Held(3).Count));

        Respond(Result(), worker: 3);
        Move(CircuitStage.Open, worker: 3);
        Call("b");
        _rig.Turn("a", End());
        _rig.Turn("failing", End());
        Assert.Equal(long.MaxValue, _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs);
        Assert.Empty(_rig.Ask<WorkAges>(new WorkAgesQuery()).Queues);
        const string held = "activity 'step', held by its open circuit on each of 2 workers";
        Assert.Equal(held + "; the last error: Broken: it broke", WaitOf("b", WaitDepth.ForOne));
        Assert.Equal(held, WaitOf("b", WaitDepth.ForOne with { HidesOthers = true }));
    }

    [Fact]
    public void A_timeout_is_a_failure_and_ends_a_probe()
    {
        Call("a", count: 2);
        _rig.Pass(TimeoutMs);
        Assert.True(Circuit() is { FailuresInRow: 2, ErrorType: "System.TimeoutException" });

        Move(CircuitStage.Probing);
        Call("b", count: 2);
        Assert.Single(_rig.Held(2));
        _rig.Pass(TimeoutMs);
        Assert.Equal((CircuitStage.ProbeFailed, 0), (Circuit().Stage, _rig.Held(2).Count));
    }

    [Fact]
    public void A_probe_without_a_result_makes_room_for_the_next_and_a_repeated_decision_does_not()
    {
        var move = new MoveCircuit(2, "step", Circuit().Since, CircuitStage.Probing);
        _rig.Do(move);
        Call("a");
        Call("b");
        Assert.Equal(0, _rig.Do(move));
        Assert.Equal("a", Assert.Single(_rig.Held(2)).Id);

        _rig.Do(new TerminateWorkflow("a", null));
        Assert.Equal("b", Assert.Single(_rig.Held(2)).Id);
    }

    [Fact]
    public void Attempts_from_before_a_decision_do_not_affect_the_circuit()
    {
        Call("a", count: 6);
        Move(CircuitStage.Probing);
        Respond(Failure());
        Assert.True(Circuit() is { Stage: CircuitStage.Probing, FailuresInRow: 0, Failed: 6 });
    }

    [Fact]
    public void The_attempts_in_flight_grow_from_one_while_they_succeed_and_shrink_when_they_fail()
    {
        Move(CircuitStage.Open);
        Call("a", count: 200);
        Move(CircuitStage.Closed);
        Assert.Equal([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12], Enumerable.Range(0, 12).Select(_ => Respond(Result())).ToList());

        _rig.Restart();
        Assert.Equal([13, 1], new[] { Respond(Failure()), Respond(Result()) });
    }

    [Fact]
    public void A_dependency_that_takes_20_at_once_works_off_a_backlog_with_few_failures()
    {
        Move(CircuitStage.Open);
        Call("a", count: 1500);
        Move(CircuitStage.Closed);
        var rounds = 0;
        for (; _rig.Held(2) is [_, ..] held; rounds++)
        {
            Assert.InRange(held.Count, 1, 23);
            held.Skip(20).ToList().ForEach(item => _rig.Complete(item, Failure()));
            held.Take(20).ToList().ForEach(item => _rig.Complete(item, Result()));
        }

        Assert.InRange(Circuit().Failed, 1, 150);
        Assert.InRange(rounds, 1, 90);
    }

    [Fact]
    public void A_worker_that_finds_a_backlog_begins_with_one_attempt_and_takes_its_rows_along()
    {
        _rig.Do(new StopWorker(2, HasStopped: true));
        Assert.Empty(WorkerCircuit.All(_rig.State.Context.Store));
        Call("a", count: 5);
        Connect(3);
        Assert.Single(_rig.Held(3));
    }

    [Fact]
    public void A_call_that_always_fails_is_not_the_probe_opens_nothing_and_never_takes_the_last_place()
    {
        Call("poison");
        Respond(Failure());
        Move(CircuitStage.Open);
        _rig.Turn("poison", Activity(1));
        Call("a");
        Move(CircuitStage.Probing);
        Assert.Equal("a", Assert.Single(_rig.Held(2)).Id);
        Respond(Result());

        Move(CircuitStage.Closed);
        Call("b");
        Assert.Equal(["poison", "b"], _rig.Held(2).Select(item => item.Id));
        _rig.Complete(_rig.Held(2)[0], Failure());
        Assert.Equal(0, Circuit().FailuresInRow);
    }

    [Fact]
    public void A_retry_goes_to_another_worker()
    {
        Connect(3);
        Call("a");
        Assert.Equal(1, Respond(Failure()));
        _rig.Turn("a", Activity(1));
        Assert.Single(_rig.Held(3));
    }

    [Fact]
    public void A_first_attempt_is_refused_once_all_circuits_are_open_unless_a_worker_has_had_it()
    {
        Connect(3);
        Move(CircuitStage.Open, worker: 3);
        Move(CircuitStage.Closed);
        Call("handed out", mayFallBack: true);
        Call("queued", mayFallBack: true);
        Assert.Equal(0, _rig.Pass(1));

        Move(CircuitStage.Open);
        _rig.Do(new AbandonWork(_rig.Held(2).Single().Token, WorkKind.Activity, "stopping"));
        Call("new", mayFallBack: true);
        Assert.Equal(0, _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs);
        _rig.Pass(100);
        _rig.Pass(100);

        Assert.All(["queued", "new"], id => Assert.Equal(WorkflowFailure.BreakerOpenType, _rig.TurnOf(id).New[^1].Failure!.Type));
        Assert.Contains("held by its open circuit", WaitOf("handed out", WaitDepth.ForOne));
    }

    [Fact]
    public void A_rewound_instance_takes_no_fallback()
    {
        Call("a", mayFallBack: true);
        Respond(Failure());
        _rig.Turn("a", Failed("Broken", "it broke"));
        Move(CircuitStage.Open);
        _rig.Do(new RewindWorkflow("a", null));
        if (_rig.Item("a", 0) is null)
        {
            _rig.Turn("a", Tagged(0, "step", WorkflowTags.Fallback, "true"));
        }

        _rig.Pass(1);
        Assert.Contains("held by its open circuit", WaitOf("a", WaitDepth.ForOne));
    }

    [Theory]
    [InlineData(0, 5, 1, 1)]
    [InlineData(1, 0, 1, 1)]
    [InlineData(1, 5, 2, 1)]
    [InlineData(1, 5, 1, long.MaxValue)]
    public void An_invalid_declaration_is_rejected(long timeoutMs, int failures, long firstMs, long longestMs)
    {
        var connect = new ConnectWithBreakers([new("step", "b", timeoutMs, failures, firstMs, longestMs)], new([], WorkerOf(9)));
        Assert.Equal(RejectionReason.Invalid, _rig.Apply(connect).Rejection?.Reason);
    }

    [Fact]
    public void After_a_fallback_the_probe_waits_for_an_untried_call_until_the_node_gives_it_to_a_retry()
    {
        Call("bad");
        Respond(Failure());
        Move(CircuitStage.Open);
        _rig.Turn("bad", Activity(1));
        Call("invoiced", mayFallBack: true);
        Move(CircuitStage.Probing);
        Assert.Empty(_rig.Held(2));

        Move(CircuitStage.Probing);

        Assert.Equal("bad", Assert.Single(_rig.Held(2)).Id);
    }

    [Theory]
    [InlineData(55, 1, 5)]
    [InlineData(8, 20, 0)]
    public void A_success_excuses_the_retries_of_only_so_many_instances(int instances, int retries, int counted)
    {
        List<string> ids = [.. Enumerable.Range(0, instances).Select(each => $"bad-{each}")];
        foreach (var id in ids)
        {
            Call(id);
            Respond(Failure());
        }

        Call("good");
        Respond(Result());
        foreach (var (id, task) in Enumerable.Range(1, retries).SelectMany(task => ids.Select(id => (id, task))))
        {
            _rig.Turn(id, Activity(task));
            Assert.Equal(1, Respond(Failure()));
        }

        Assert.Equal(counted, Circuit().FailuresInRow);
    }

    [Fact]
    public void A_worker_whose_probe_is_due_gets_the_next_call()
    {
        Connect(3);
        Move(CircuitStage.Probing, worker: 3);

        Call("a");

        Assert.Single(_rig.Held(3));
    }

    [Fact]
    public void An_instance_that_repeats_a_failed_one_takes_no_fallback()
    {
        Call("a", mayFallBack: true);
        Respond(Failure());
        _rig.Turn("a", Failed("Broken", "it broke"));
        Move(CircuitStage.Open);

        _rig.Start("a");
        _rig.Restart();
        _rig.Turn("a", Tagged(0, "step", WorkflowTags.Fallback, "true"));

        Assert.Contains("held by its open circuit", WaitOf("a", WaitDepth.ForOne));
    }

    [Theory]
    [InlineData(LogFormat.DeclaredOutcomes, "d a c b")]
    [InlineData(LogFormat.Services, "a b c d")]
    public void Probes_alternate_between_the_newest_and_the_oldest_call_once_the_format_is_agreed(int format, string probes)
    {
        _rig = new(isRevised: false);
        _rig.Agree(format);
        ConnectWorkers();
        Move(CircuitStage.Open);
        Array.ForEach(["a", "b", "c", "d"], id => Call(id));

        Assert.Equal(probes, string.Join(' ', Enumerable.Range(0, 4).Select(_ => FailProbe()).ToList()));
    }

    /// <summary>Every probe fails, and its call is retried. New calls come faster than probes, so the newest is never an old one.</summary>
    [Theory]
    [InlineData("no keys")]
    [InlineData("own keys")]
    [InlineData("three keys with backlogs")]
    public void A_new_call_is_among_the_next_two_probes_and_no_call_starves(string keys) => Assert.All(Tier.Seeds(1, 5), seed =>
    {
        var random = new Random(seed);
        var hasBacklogs = keys == "three keys with backlogs";
        _rig = new();
        ConnectWorkers();
        Move(CircuitStage.Open);
        List<string> calls = [];
        List<string> probes = [];
        for (var round = 0; round < 30; round++)
        {
            for (var count = round == 0 ? 25 : random.Next(1, 3); count > 0; count--)
            {
                calls.Add($"call {calls.Count}");
                CallWithKey(calls[^1], keys == "no keys" ? "" : hasBacklogs && calls.Count < 25 ? $"{calls.Count % 3}" : calls[^1]);
            }

            probes.AddRange([FailProbe(), FailProbe()]);
            Assert.Contains(calls[^1], probes.TakeLast(2));
        }

        Assert.Empty(calls.Take(hasBacklogs ? 6 : 25).Except(probes));
    });

    [Fact]
    public void Probes_take_the_untried_calls_of_one_key_in_their_order()
    {
        string[] calls = ["a", "b", "c", "d"];
        Move(CircuitStage.Open);
        Array.ForEach(calls, id => CallWithKey(id, "account"));

        Assert.Equal(calls, Enumerable.Range(0, 8).Select(_ => FailProbe()).Distinct().ToList());
    }

    [Fact]
    public void A_probe_passes_over_the_newest_call_if_its_key_has_no_room()
    {
        _rig.Limit(new(MaxConcurrentPerKey: 1));
        CallWithKey("running", "busy");
        Connect(3);
        Move(CircuitStage.Open);
        Move(CircuitStage.Open, worker: 3);
        Array.ForEach(["old", "new"], id => CallWithKey(id, id));
        CallWithKey("newest", "busy");

        Move(CircuitStage.Probing, worker: 3);

        Assert.Equal("new", Assert.Single(_rig.Held(3)).Id);
    }

    [Fact]
    public void A_retry_gets_a_probe_although_untried_calls_keep_coming()
    {
        Call("unlucky");
        Respond(Failure());
        Move(CircuitStage.Open);
        _rig.Turn("unlucky", Activity(1));
        Call("bad", count: 5);

        Assert.Equal(["bad", "unlucky"], new[] { FailProbe(), FailProbe() });
    }

    [Fact]
    public void Calls_count_as_waiting_only_while_the_circuits_of_all_their_workers_are_open()
    {
        Connect(3);
        Move(CircuitStage.Open);
        Move(CircuitStage.Open, worker: 3);
        Assert.Equal(0, Waiting());

        Call("a", count: 7);
        _rig.Start("keyed");
        _rig.Turn("keyed", Tagged(0, "step", WorkflowTags.Key, "k"), Tagged(1, "step", WorkflowTags.Key, "k"));
        Assert.Equal(9, Waiting());
        Move(CircuitStage.Probing);
        Assert.Equal(9, Waiting());

        Move(CircuitStage.Closed, worker: 3);
        Assert.Equal(0, Waiting());

        int Waiting() => _rig.Ask<GuardedActivities>(new GuardedActivitiesQuery()).Activities.Single().Waiting;
    }

    /// <summary>The second state is loaded from its snapshot all the time, so a rule that depends on memory makes the two differ.</summary>
    [Fact]
    public void Random_operations_break_no_invariant_and_need_nothing_but_the_rows() => Assert.All(
        Enumerable.Range(1, Tier.Pick(4, 200)),
        seed =>
        {
            WorkflowRig[] rigs = [new(), new()];
            var operations = new RandomOperations(rigs[0], seed);
            for (var step = 0; step < 1500; step++)
            {
                var operation = operations.WithDecision(operations.NextWithBreakers());
                rigs[1].NowUnixMs = rigs[0].NowUnixMs;
                Array.ForEach(rigs, rig => rig.Apply(operation));
                if (step % 50 == 0)
                {
                    rigs[1].Restart();
                    Assert.Equal(rigs[0].Rows(), rigs[1].Rows());
                    Assert.Equal(CircuitsOf(rigs[0]), CircuitsOf(rigs[1]));
                }
            }
        });

    private static IReadOnlyList<(WorkerCircuit Circuit, int Running)> CircuitsOf(WorkflowRig rig) =>
        rig.Ask<CircuitList>(new CircuitsQuery("n1")).Circuits;

    private WorkerCircuit Circuit(long worker = 2) => CircuitsOf(_rig).Single(each => each.Circuit.Worker == worker).Circuit;

    private void ConnectWorkers()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1, slots: 10_000) with { Filters = [new(WorkKind.Turn, "flow", [])] }));
        Connect(2);
    }

    /// <summary>Lets a probe fail, and its instance retry. Returns that instance.</summary>
    private string FailProbe()
    {
        Move(CircuitStage.Probing);
        var probe = Assert.Single(_rig.Held(2));
        Respond(Failure());
        Move(CircuitStage.Open);
        _rig.Turn(probe.Id, Activity(probe.New[0].TaskId + 100));
        _rig.Restart();
        return probe.Id;
    }

    private void Connect(long id) => _rig.Do(new ConnectWithBreakers(
        [new("Step", $"breaker {id}", TimeoutMs, 5, 5000, 30_000)],
        new ConnectWithLimits([], WorkerOf(id) with { Filters = [new(WorkKind.Activity, "step", [])] })));

    private void Move(CircuitStage stage, long worker = 2) => _rig.Do(new MoveCircuit(worker, "step", Circuit(worker).Since, stage));

    private void Call(string id, int count = 1, bool mayFallBack = false)
    {
        _rig.Start(id);
        string[] tags = mayFallBack ? [WorkflowTags.Fallback, "true"] : [];
        _rig.Turn(id, [.. Enumerable.Range(0, count).Select(task => Tagged(task, "step", tags))]);
    }

    private void CallWithKey(string id, string key)
    {
        _rig.Start(id);
        _rig.Turn(id, Tagged(0, "step", key == "" ? [] : [WorkflowTags.Key, key]));
    }

    /// <summary>Ends the attempts that a worker holds now, and returns how many those were.</summary>
    private int Respond(WorkflowEvent result, long worker = 2)
    {
        var held = _rig.Held(worker);
        held.ForEach(item => _rig.Complete(item, result));
        return held.Count;
    }

    private string WaitOf(string id, WaitDepth depth) =>
        _rig.Ask<WorkflowFound>(new WorkflowQuery(id, WithPayloads: false) { Waits = depth }).Workflow!.Waits[0].Text;
}
