using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class LimitClaimTests
{
    private readonly ClaimUpkeep _upkeep = new(TimeSpan.FromSeconds(10), activityTimeoutMs: 60_000);
    private WorkflowRig _rig = new();

    public LimitClaimTests() => _upkeep.LeadershipChanged(isLeader: true);

    private LimitSettings? Effective => _rig.Ask<LimitList>(new LimitsQuery()).Limits.SingleOrDefault()?.Limit.Effective;

    [Fact]
    public void Each_value_is_the_strictest_of_the_workers_and_the_last_declaration_stays()
    {
        _rig.Limit(new(MaxConcurrentPerKey: 1)); // As release 0.8 has stored it.
        var first = new LimitSettings(MaxConcurrent: 1, PerSecond: 0, KeyFrom: "old", Priority: 1);
        Declare(2, first);
        Declare(1, new(MaxConcurrent: 30, PerSecond: 5, KeyFrom: "new"));
        _rig.Connect(3);
        Assert.Equal(new(MaxConcurrent: 1, PerSecond: 5, KeyFrom: "new", Priority: 1), Effective);

        _rig.Restart();
        Stop(1);
        Assert.Equal(first, Effective);
        Stop(2);
        Assert.Equal(first, Effective);
        Declare(4, LimitSettings.None);
        Assert.Null(Effective);
    }

    [Fact]
    public void An_operators_value_and_deletion_outlast_a_worker_that_stops()
    {
        Array.ForEach([1, 2, 3], id => Declare(id, new(MaxConcurrent: id)));
        _rig.Limit(new(MaxConcurrent: 9), LimitChange.Set);
        Stop(1);
        Assert.Equal(9, Effective?.MaxConcurrent);

        _rig.Limit(null, LimitChange.Delete);
        Stop(2);
        Assert.Null(Effective);
        Declare(4, new(MaxConcurrent: 4));
        Assert.Equal(3, Effective?.MaxConcurrent);
    }

    [Fact]
    public void A_worker_with_an_invalid_limit_or_too_many_is_refused()
    {
        var limit = new ChangeLimit(WorkKind.Activity, "step", LimitChange.Declare, new(MaxConcurrent: 1));
        List<ChangeLimit> many = [.. Enumerable.Range(0, Limiter.MaxLimits + 1).Select(number => limit with { Name = $"{number}" })];

        Assert.NotNull(_rig.Apply(new ConnectWithLimits(many, WorkerOf(1))).Rejection);
        Assert.NotNull(_rig.Apply(new ConnectWithLimits([limit, limit with { Settings = new(-1) }], WorkerOf(1))).Rejection);
    }

    [Fact]
    public void A_declaration_outlasts_its_stream_by_a_timeout_that_each_leader_begins_anew()
    {
        Declare(1, new(MaxConcurrent: 1));
        Declare(2, new(MaxConcurrent: 30));
        _rig.Do(new DisconnectWorker(1, long.MaxValue));
        Wait(seconds: 9);
        _upkeep.LeadershipChanged(isLeader: true);
        Wait(seconds: 9);
        Assert.Equal(1, Effective?.MaxConcurrent);

        Wait(seconds: 2);
        Assert.Equal(30, Effective?.MaxConcurrent);
    }

    [Theory]
    [InlineData("timeout")]
    [InlineData("cancel")]
    [InlineData("purge")]
    [InlineData("skip")]
    [InlineData("retry")]
    public void An_attempt_keeps_its_slot_until_its_worker_responds(string ending)
    {
        var attempt = RunOneOfTwo();
        Operation[] operations = ending switch
        {
            "cancel" => [new CancelWorkflow("a", null)],
            "purge" => [new TerminateWorkflow("a", null), new PurgeWorkflow("a")],
            "skip" => [new ResolveWork("a", WorkAction.Skip) { TaskId = 0 }],
            "retry" => [new ResolveWork("a", WorkAction.Retry) { TaskId = 0 }],
            _ => [],
        };
        Assert.All(operations, operation => Assert.Null(_rig.Apply(operation).Rejection));
        _rig.Pass(Limits.ActivityTimeoutMs);
        _rig.Restart();
        var waiting = _rig.Ask<WorkflowFound>(new WorkflowQuery("b", false) { Waits = WaitDepth.ForOne }).Workflow!;
        Assert.EndsWith("1 at once; attempts that were given up but still run hold 1 of the slots", waiting.Waits[0].Text);

        _rig.Complete(attempt, Result());
        Assert.Equal("step", _rig.Running());
        Assert.NotNull(_rig.Apply(new CompleteWork(attempt.Token, attempt.Kind, [Result()])).Rejection);
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 60)]
    public void The_slot_of_a_lost_response_expires(bool sendsNoReports, int keptSeconds)
    {
        var attempt = RunOneOfTwo();
        _rig.Do(new TerminateWorkflow("a", null));
        _rig.Do(new ConfirmAttempts([], [attempt.Token]));
        _rig.Do(new ExpireClaims([new(attempt.Token, Renewals: 0)]));
        Wait(keptSeconds, sendsNoReports);
        Assert.Equal("", _rig.Running());

        Wait(seconds: 11, sendsNoReports);
        Assert.Equal("step", _rig.Running());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_is_freed_if_its_worker_stops_or_has_never_received_the_attempt(bool stops)
    {
        var attempt = RunOneOfTwo();
        _rig.Connect(2);
        _rig.Do(new TerminateWorkflow("a", null));

        _rig.Do(stops ? new StopWorker(1, HasStopped: true) : new DisconnectWorker(1, attempt.Token.Lease - 1));
        Assert.Equal("step", _rig.Running(2));
    }

    [Fact]
    public void Before_the_agreement_a_slot_ends_with_its_lease()
    {
        _rig = new(isRevised: false);
        _rig.Agree(LogFormat.Archives);
        RunOneOfTwo();
        _rig.Do(new TerminateWorkflow("a", null));
        Assert.Equal("step", _rig.Running());

        _rig.Agree();
        _rig.Do(new TerminateWorkflow("b", null));
        Assert.Equal(1, _rig.Ask<LimitList>(new LimitsQuery()).Limits[0].Running);
    }

    private LeasedItem RunOneOfTwo()
    {
        _rig.Connect();
        _rig.Limit(new(MaxConcurrent: 1));
        foreach (var id in new[] { "a", "b" })
        {
            _rig.Start(id);
            _rig.Turn(id, Activity(0));
        }

        return Assert.Single(_rig.Held());
    }

    private void Declare(long worker, LimitSettings settings) =>
        _rig.Do(new ConnectWithLimits([new(WorkKind.Activity, "step", LimitChange.Declare, settings)], WorkerOf(worker)));

    private void Stop(long worker) => _rig.Do(new StopWorker(worker, HasStopped: true));

    private void Wait(int seconds, bool sendsNoReports = false)
    {
        for (var second = 0; second < seconds; second++)
        {
            _rig.Pass(1000);
            var duties = _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0));
            var now = TimeSpan.FromMilliseconds(_rig.NowUnixMs);
            _upkeep.Decide(duties, _ => sendsNoReports, now, _rig.NowUnixMs).ForEach(operation => _rig.Do(operation));
        }
    }
}
