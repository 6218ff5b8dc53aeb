using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class FollowingTurnTests
{
    private readonly WorkflowRig _rig = new();

    public FollowingTurnTests()
    {
        _rig.Connect();
        _rig.Start("a");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_decision_and_the_turn_after_it_take_one_entry_and_leave_the_history_of_two(bool ends)
    {
        var next = ends ? End() : Activity(1);
        var plain = new FollowingTurnTests()._rig;
        plain.Turn("a", Decision(0));
        plain.Turn("a", next);

        _rig.Do(Following(Decision(0), next));

        Assert.Equal(plain.History("a"), _rig.History("a"), (left, right) => left with { Tags = null } == right with { Tags = null });
        Assert.Equal((plain.Info("a")!.Status, plain.Running()), (_rig.Info("a")!.Status, _rig.Running()));
        Assert.Equal(plain.State.Applied.Index.Value - 1, _rig.State.Applied.Index.Value);
    }

    [Fact]
    public void An_early_turn_s_decision_and_the_turn_after_it_leave_no_further_turn()
    {
        _rig.Turn("a", Activity(0));
        var early = new EarlyTurn(HistoryMark.Of(WorkflowRows.Instance(_rig.State.Context.Store, "a")!), _rig.NowUnixMs, [Decision(1)]);
        var result = new CompleteWork(_rig.Held()[0].Token, WorkKind.Activity, [Result()]);

        _rig.Do(result with { NextTurn = early, TurnAfterCommit = [Activity(2)] });

        Assert.Equal(WorkKind.Activity, Assert.Single(_rig.Held()).Kind);
    }

    [Fact]
    public void The_turn_after_a_decision_keeps_the_time_that_its_code_has_seen()
    {
        var seen = _rig.NowUnixMs;
        _rig.NowUnixMs += 10;

        _rig.Do(Following(Decision(0), Activity(1)));

        var starts = _rig.History("a").Where(each => each.Kind == WorkflowEventKind.TurnStarted);
        Assert.Equal([seen, seen], starts.Select(each => each.AtUnixMs));
    }

    [Theory]
    [InlineData("the commit fails")]
    [InlineData("the commit has no decision")]
    [InlineData("the turn has another action")]
    [InlineData("an event has come")]
    [InlineData("canceled")]
    [InlineData("the time has moved on")]
    [InlineData("it commits again")]
    [InlineData("it fails")]
    [InlineData("its code has changed")]
    public void A_turn_that_does_not_fit_leaves_the_rows_of_the_decision_alone(string change)
    {
        var plain = new FollowingTurnTests();
        plain._rig.Apply(plain.OutdatedBy(change) with { TurnAfterCommit = null });
        _rig.Apply(OutdatedBy(change));

        Assert.Equal(plain._rig.Rows(), _rig.Rows());
    }

    [Fact]
    public void A_completion_keeps_its_following_turn_and_its_offsets_in_the_log_and_needs_format_11_for_either()
    {
        var decision = Decision(0);
        RequireStreamVersion[] conditions = [new("t", "k", 0) { LastOffset = 0 }, new("t", "l", 2) { LastOffset = 7 }, new("t", "m", 1)];
        var commit = (Format11Commit)decision.Commit! with { StreamConditions = conditions };
        var cached = Following(decision with { Commit = commit }, End());

        var decoded = (CompleteWork)WorkflowCoding.Decode(WorkflowCoding.Encode(cached));

        Assert.Equal(conditions, ((Format11Commit)decoded.Events[0].Commit!).StreamConditions);
        Assert.Equal([End()], decoded.TurnAfterCommit!);
        Assert.Equal(LogKind.ShortDecisions, WorkflowCoding.KindOf(Following(decision, End())));
    }

    private static WorkflowEvent Decision(int task, params KeyCompare[] conditions) =>
        CommitTests.Commit(task, 1, conditions) with { Tags = new Dictionary<string, string> { [WorkflowTags.CommitResult] = "7" } };

    private CompleteWork Following(WorkflowEvent action, WorkflowEvent next) =>
        new(_rig.TurnOf("a").Token, WorkKind.Turn, [action]) { TurnAfterCommit = [next] };

    private CompleteWork OutdatedBy(string change)
    {
        var exists = new KeyCompare(KeyRange.Single(new byte[] { 9 }), CompareTarget.Version, CompareResult.Greater);
        var completion = Following(Decision(0), Activity(5));
        switch (change)
        {
            case "the commit fails":
                return completion with { Events = [Decision(0, exists)] };
            case "the commit has no decision":
                return completion with { Events = [CommitTests.Commit(0, 1)] };
            case "the turn has another action":
                return completion with { Events = [Decision(0), Activity(1)] };
            case "it commits again":
                return completion with { TurnAfterCommit = [CommitTests.Commit(1, 2)] };
            case "it fails":
                return completion with { TurnAfterCommit = [Failed("Broken", "it broke")] };
            case "its code has changed":
                return completion with { TurnAfterCommit = [Activity(0)] };
            case "an event has come":
                _rig.Do(new RaiseWorkflowEvent("a", "e", "1"));
                return completion;
            case "canceled":
                _rig.Do(new CancelWorkflow("a", null));
                return completion;
            default:
                _rig.NowUnixMs += EarlyTurn.MaxAgeMs + 1;
                return completion;
        }
    }
}
