using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class OpenFailureTests
{
    private readonly WorkflowRig _rig = new(isRevised: false);

    private WorkAges Ages => _rig.Ask<WorkAges>(new WorkAgesQuery());

    [Theory]
    [InlineData("rewind")]
    [InlineData("dismiss")]
    [InlineData("purge")]
    [InlineData("start again")]
    public void A_failed_instance_is_a_problem_until_an_operator_acts(string action)
    {
        Begin();
        _rig.Turn("a", Activity(0));
        _rig.Finish("a", 0, Failure());
        _rig.Turn("a", Failed("Broken", "it broke"));
        _rig.Restart();
        Assert.Equal((1, "a"), (Ages.Failed, Listed(WaitProblem.Failed)));

        _rig.Do(action switch
        {
            "rewind" => new RewindWorkflow("a", null),
            "dismiss" => new DismissFailure("a", null),
            "purge" => new PurgeWorkflow("a"),
            _ => new StartWorkflow("a", "flow", null),
        });

        Assert.Equal((0, ""), (Ages.Failed, Listed(WaitProblem.Failed)));
    }

    [Fact]
    public void A_child_s_failure_is_its_parent_s_unless_that_has_ended()
    {
        Begin();
        _rig.Turn("a", Child(0, "awaited"), Child(1, "left"));
        _rig.Turn("awaited", Failed("Broken", "it broke"));
        _rig.Turn("a", End());
        _rig.Turn("left", Failed("Broken", "it broke"));

        Assert.Equal("left", Listed(WaitProblem.Failed));
    }

    [Fact]
    public void The_log_of_the_last_release_replays_without_a_problem()
    {
        Begin(LogFormat.RunningWork);
        _rig.Turn("a", Failed("Broken", "it broke"));

        Assert.Equal(0, Ages.Failed);
    }

    [Fact]
    public void A_blocked_turn_counts_as_what_its_last_worker_has_reported()
    {
        Begin();
        _rig.Turn("a", Failed(WorkflowNames.Stalled, "it awaits nothing"));
        _rig.Restart();
        Assert.Equal((1, 0, "a"), (Ages.Stalled, Ages.Mismatched, Listed(WaitProblem.Stalled)));

        _rig.Pass(1000);
        _rig.Turn("a", Mismatch());
        Assert.Equal((0, 1, "a"), (Ages.Stalled, Ages.Mismatched, Listed(WaitProblem.Mismatch)));

        _rig.Pass(1000);
        _rig.Turn("a", Failed(WorkflowNames.Stalled, "it awaits nothing"));
        _rig.Pass(1000);
        _rig.Turn("a", End());
        Assert.Equal((0, 0), (Ages.Stalled, Ages.Mismatched));
    }

    private void Begin(int format = LogFormat.Known)
    {
        _rig.Agree(format);
        _rig.Connect();
        _rig.Start("a");
    }

    private string Listed(WaitProblem problem)
    {
        var page = _rig.Ask<WorkflowPage>(new WorkflowsQuery(10) { Waits = WaitDepth.ForList, Problems = [problem] });
        return string.Join(' ', page.Workflows.Select(each => each.Id));
    }
}
