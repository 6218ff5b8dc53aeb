using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class AttemptTests
{
    private readonly WorkflowRig _rig = new();

    public AttemptTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_first_result_counts_whichever_attempt_sends_it(int losses)
    {
        var first = Begin(Activity(0));
        for (var loss = 0; loss < losses; loss++)
        {
            Crash();
        }

        var later = _rig.Held().SingleOrDefault();
        _rig.Complete(first, Result("first"));

        Assert.Equal("first", _rig.TurnOf("a").New[^1].Data);
        Assert.Equal(LeaseOperation.Stale, _rig.Apply(new CompleteWork((later ?? first).Token, WorkKind.Activity, [Result()])).Rejection);
        Assert.DoesNotContain(_rig.Rows(), row => row[..3] is "158" or "168");
    }

    [Fact]
    public void An_orderly_end_of_a_stream_leaves_time_for_activities_and_uses_no_attempt()
    {
        Begin(Activity(0));
        _rig.Start("b");
        _rig.Do(new DisconnectWorker(1, long.MaxValue) { IsOrderly = true });
        _rig.Connect(2);

        _rig.Pass(Limits.GraceMs);
        Assert.Equal("b", Assert.Single(_rig.Held(2)).Id);
        _rig.Pass(Redelivery.OrderlyGraceMs);
        Assert.True(_rig.Item("a", 0) is { Worker: 2, Attempt: 1, Cause: WorkCause.Interrupted });
    }

    [Fact]
    public void A_stopping_worker_gets_nothing_new_and_its_rest_moves_when_it_has_stopped()
    {
        Begin(Activity(0));
        _rig.Do(new StopWorker(1, HasStopped: false));
        _rig.Start("b");
        Assert.Single(_rig.Held());

        _rig.Do(new StopWorker(1, HasStopped: true));
        _rig.Connect(2);
        Assert.True(_rig.Item("a", 0) is { Worker: 2, Attempt: 1 });
    }

    [Fact]
    public void An_activity_stays_with_a_worker_that_reports_it_after_its_stream_has_ended()
    {
        var attempt = Begin(Activity(0));
        _rig.Do(new DisconnectWorker(1, long.MaxValue));
        _rig.Connect(2);
        for (var report = 0; report < 5; report++)
        {
            _rig.Do(new ConfirmAttempts([], [attempt.Token]));
            _rig.Pass(ConfirmAttempts.HoldMs - 1);
        }

        Assert.Empty(_rig.Held(2));
        _rig.Pass(1);
        Assert.True(_rig.Item("a", 0) is { Worker: 2, Attempt: 2, Cause: WorkCause.Lost });
    }

    [Theory]
    [InlineData(null, 600_000, "activity-timeout")]
    [InlineData("50", 50, "within 50 ms")]
    [InlineData("700000", 700_000, "within 700000 ms")]
    public void A_timeout_fails_the_activity_and_tells_its_attempt_to_stop(string? own, long ms, string problem)
    {
        var attempt = Begin(own is null ? Activity(0) : Tagged(0, "step", WorkflowTags.Timeout, own));
        _rig.Pass(ms - 1);
        Assert.Empty(Unwanted(attempt));

        _rig.Pass(1);
        Assert.True(_rig.TurnOf("a").New[^1].Failure is { Type: "System.TimeoutException", IsNonRetriable: false });
        Assert.Contains(problem, _rig.TurnOf("a").New[^1].Failure!.Message);
        Assert.Single(Unwanted(attempt));
    }

    [Theory]
    [InlineData(WorkflowTags.Timeout, 2, 2900)]
    [InlineData(WorkflowTags.Timeout, 2, 3100)]
    [InlineData(WorkflowTags.Timeout, 1, 5000)]
    [InlineData(WorkflowTags.HeartbeatTimeout, 2, 2900)]
    [InlineData(WorkflowTags.HeartbeatTimeout, 1, 86_400_000)]
    public void An_outage_does_not_count_against_a_timeout(string tag, long termAfter, long outageMs)
    {
        var attempt = Begin(Tagged(0, "step", tag, "3000"));
        _rig.Restart();
        _rig.Term = new(termAfter);
        _rig.Pass(outageMs);

        _rig.Pass(Core.Workflows.Rules.Outages.ReconnectMs + 2999);
        Assert.Equal(attempt.Token, Assert.Single(_rig.Held()).Token);
        _rig.Pass(1);
        Assert.Equal("System.TimeoutException", _rig.TurnOf("a").New[^1].Failure?.Type);
    }

    [Fact]
    public void Heartbeats_put_off_the_heartbeat_timeout()
    {
        var attempt = Begin(Tagged(0, "step", WorkflowTags.HeartbeatTimeout, "100"));
        _rig.Pass(99);
        _rig.Do(new ConfirmAttempts([attempt.Token], []));

        Assert.Equal((0, 1), (_rig.Pass(99), _rig.Pass(1)));
        Assert.Contains("no heartbeat for 100 ms", _rig.TurnOf("a").New[^1].Failure!.Message);
    }

    [Fact]
    public void An_invalid_timeout_or_an_oversized_result_fails_only_the_activity()
    {
        var attempt = Begin(Activity(0), Tagged(1, "step", WorkflowTags.Timeout, "soon"));
        _rig.Do(new CompleteWork(attempt.Token, WorkKind.Activity, []) { Refusal = new("LimitExceeded", "too large") });

        Assert.Equal(("ActivityFailed 1", "ActivityFailed 0"), (_rig.Turn("a"), _rig.Turn("a")));
        Assert.Equal(WorkflowStatus.Running, _rig.Info("a")!.Status);
    }

    [Fact]
    public void An_attempt_is_told_to_stop_when_its_instance_has_ended() => Assert.Single(Unwanted(Begin(Activity(0), End())));

    [Fact]
    public void New_poison_items_never_get_a_long_activity_parked()
    {
        Begin(Activity(0, "long"));
        for (var round = 0; round < 12; round++)
        {
            _rig.Start($"poison {round}");
            if (_rig.Held().Exists(item => item.Kind == WorkKind.Turn))
            {
                Crash();
            }
        }

        Assert.Equal("long", Assert.Single(_rig.Held()).New[0].Name);
        Assert.DoesNotContain(_rig.Parked(), item => item.Id == "a");
        _rig.Finish("a", 0, Result());
        Assert.NotEmpty(_rig.Held());
    }

    [Theory]
    [InlineData(false, "ActivityFailed 1", null)]
    [InlineData(true, "ActivityCompleted 1", "7")]
    public void An_operator_closes_an_activity_that_runs(bool skips, string result, string? data)
    {
        var action = skips ? WorkAction.Skip : WorkAction.Fail;
        Begin(Activity(0), Activity(1));
        _rig.Do(new ResolveWork("a", action) { TaskId = 1, Text = "7" });

        Assert.Equal((result, data), (Text(_rig.TurnOf("a").New), _rig.TurnOf("a").New[^1].Data));
        Assert.Equal(RejectionReason.NotFound, _rig.Apply(new ResolveWork("a", action) { TaskId = 1 }).Rejection?.Reason);
    }

    [Fact]
    public void An_operator_retries_a_hung_activity_whose_first_attempt_may_still_win()
    {
        var hung = Begin(Activity(0));
        Assert.Equal(0, _rig.Do(new ResolveWork("a", WorkAction.Retry) { TaskId = WorkflowEvent.NoTask }));
        _rig.Do(new ResolveWork("a", WorkAction.Retry));

        Assert.NotEqual(hung.Token, Assert.Single(_rig.Held()).Token);
        _rig.Complete(hung, Result());
        Assert.Equal("ActivityCompleted 0", _rig.Turn("a"));
    }

    [Fact]
    public void An_operator_ends_a_retry_policy_between_two_attempts()
    {
        _rig.Turn("a", Timer(0, long.MaxValue / 2));
        _rig.Do(new ResolveWork("a", WorkAction.Fail) { TaskId = 0, Activity = "step" });

        Assert.Equal("TimerFired 0", _rig.Turn("a", Activity(1, "other"), Activity(2), Activity(3)));
        Assert.Equal(("ActivityFailed 2", "other, step"), (Text(_rig.TurnOf("a").New), _rig.Running()));
    }

    [Fact]
    public void A_guarded_change_leaves_another_execution_and_a_refusing_instance_alone()
    {
        var execution = _rig.Info("a")!.ExecutionId;

        Assert.Equal(0, _rig.Do(new GuardedChange("a", "other", new TerminateWorkflow("a", null))));
        Assert.Equal(0, _rig.Do(new GuardedChange("a", execution, new RewindWorkflow("a", null))));
        Assert.Equal(1, _rig.Do(new GuardedChange("a", execution, new TerminateWorkflow("a", null))));
    }

    private LeasedItem Begin(params WorkflowEvent[] actions)
    {
        _rig.Turn("a", actions);
        return _rig.Held().First(item => item.Kind == WorkKind.Activity);
    }

    private void Crash()
    {
        _rig.Do(new ExpireWorker(1, Renewals: 0));
        _rig.Connect();
        _rig.Pass(1000);
    }

    private IReadOnlyList<WorkToken> Unwanted(LeasedItem attempt) =>
        _rig.Ask<UnwantedAttempts>(new UnwantedAttemptsQuery([attempt.Token])).Attempts;
}
