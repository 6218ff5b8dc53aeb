using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class FirstTurnTests
{
    private static readonly StartWorkflow Start = new("a", "flow", "1");

    private readonly WorkflowRig _rig = new();

    public FirstTurnTests()
    {
        _rig.Connect(1);
        _rig.Connect(2);
    }

    private RecordFirstTurn Turn =>
        new("a", Worker: 2, _rig.NowUnixMs, Version: "", Defaults: 0, [Activity(0), Timer(1, long.MaxValue / 2)]);

    [Fact]
    public void A_start_with_its_turn_leaves_the_history_of_two_entries()
    {
        _rig.Apply(Start, Turn);

        _rig.Start("b");
        _rig.Complete(_rig.Held().Concat(_rig.Held(2)).Single(item => item.Id == "b"), [.. Turn.Response]);
        Assert.Equal(_rig.History("b"), _rig.History("a"));
        Assert.Null(_rig.Item("a"));
        Assert.Equal(WorkState.Leased, _rig.Item("a", task: 0)!.State);
    }

    [Fact]
    public void The_history_keeps_the_time_that_the_code_has_seen()
    {
        _rig.Apply(Start, Turn with { AtUnixMs = _rig.NowUnixMs - 1000 });

        Assert.Equal(_rig.NowUnixMs - 1000, _rig.History("a")[0].AtUnixMs);
    }

    [Theory]
    [InlineData("its time is ahead")]
    [InlineData("its time is old")]
    [InlineData("another version")]
    [InlineData("a newer worker")]
    [InlineData("other defaults")]
    [InlineData("an unknown worker")]
    [InlineData("a stopping worker")]
    [InlineData("a worker without the workflow")]
    [InlineData("a commit")]
    [InlineData("changed code")]
    [InlineData("a signal")]
    [InlineData("a cancel")]
    [InlineData("a full limit")]
    [InlineData("an earlier start")]
    public void A_turn_that_does_not_fit_leaves_the_rows_of_the_start_alone(string cause)
    {
        var plain = new FirstTurnTests();
        plain._rig.Apply([.. plain.CommandWith(cause).SkipLast(1)]);

        Assert.Null(_rig.Apply(CommandWith(cause)).Rejection);

        Assert.Equal(plain._rig.Rows(), _rig.Rows());
    }

    private Operation[] CommandWith(string cause)
    {
        switch (cause)
        {
            case "a newer worker":
                _rig.Do(new ConnectWorker(WorkerOf(3) with { NewestVersion = "2" }));
                break;
            case "a stopping worker":
                _rig.Do(new StopWorker(2, HasStopped: false));
                break;
            case "a worker without the workflow":
                _rig.Do(new ConnectWorker(WorkerOf(3) with { Filters = [new(WorkKind.Turn, "other", [])] }));
                return [Start, Turn with { Worker = 3 }];
            case "a full limit":
                _rig.Limit(LimitSettings.None with { MaxConcurrent = 1 }, kind: WorkKind.Turn);
                _rig.Start("first");
                break;
            case "an earlier start":
                _rig.Do(Start);
                _rig.NowUnixMs++;
                return [new AdvanceWorkflows(0), Turn];
            case "a signal":
                return [Start, new RaiseWorkflowEvent("a", "e", null) { IsOptional = true }, Turn];
            case "a cancel":
                return [Start, new CancelWorkflow("a", null) { IsInCommit = true }, Turn];
        }

        return
        [
            Start,
            cause switch
            {
                "its time is ahead" => Turn with { AtUnixMs = _rig.NowUnixMs + 1 },
                "its time is old" => Turn with { AtUnixMs = _rig.NowUnixMs - 1001 },
                "another version" => Turn with { Version = "2" },
                "other defaults" => Turn with { Defaults = 11 },
                "an unknown worker" => Turn with { Worker = 9 },
                "a commit" => Turn with { Response = [CommitTests.Commit(0, 1)] },
                "changed code" => Turn with { Response = [Activity(0), Activity(0)] },
                _ => Turn,
            },
        ];
    }
}
