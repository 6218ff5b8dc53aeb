using ActorCluster.Core.Formats;
using ActorCluster.Core.Services;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class RetentionTests
{
    private const long Minute = 60_000;
    private const long Day = 86_400_000;

    private readonly WorkflowRig _rig = new();

    public RetentionTests() => _rig.Do(new ConnectWorker(WorkerOf(1) with { KeepCompletedMs = Minute }));

    [Fact]
    public void A_declared_period_takes_only_the_completed_instances_of_its_workflows_also_earlier_ones()
    {
        Run("old", End());
        Run("other", End(), name: "mail");
        Run("terminated", Timer(0, long.MaxValue));
        _rig.Do(new TerminateWorkflow("terminated", null));
        _rig.NowUnixMs += 10 * Day;
        Keep("FLOW", 30 * Day);
        Run("new", End());

        Assert.Equal("new old other terminated", Pass((20 * Day) - 1));
        Assert.Equal("new other terminated", Pass(Minute));
        Assert.Equal("other terminated", Pass(365 * Day));
        Assert.Equal(long.MaxValue, DueUnixMs(keepEndedMs: 0));
    }

    [Fact]
    public void A_period_that_covers_canceled_instances_spares_terminated_ones_and_those_with_a_problem()
    {
        Run("canceled", Timer(0, long.MaxValue));
        Run("terminated", Timer(0, long.MaxValue));
        Run("unclean", Activity(0, WorkflowNames.Stuck));
        _rig.Start("unbegun");
        Array.ForEach(["canceled", "unclean", "unbegun"], id => _rig.Do(new CancelWorkflow(id, null)));
        Array.ForEach(["canceled", "unclean"], id => _rig.Turn(id, Failed("Canceled", "it was canceled")));
        _rig.Do(new TerminateWorkflow("terminated", null));

        Keep("flow", Day);
        Assert.Equal("canceled terminated unbegun unclean", Pass(2 * Day));
        Keep("flow", Day, coversCanceled: true);
        Assert.Equal("terminated unclean", Pass(Minute));

        Keep("flow", Day);
        _rig.Start("later");
        _rig.Do(new CancelWorkflow("later", null));
        Assert.Equal("later terminated unclean", Pass(2 * Day));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(90 * Day, true)]
    public void A_build_that_was_rolled_back_takes_no_instance_with_its_period(long keepCompletedMs, bool wasConnectedBefore)
    {
        var other = new ConnectWorker(WorkerOf(2) with { KeepCompletedMs = keepCompletedMs, Filters = [new(WorkKind.Turn, "flow", [])] });
        Run("a", End());
        _rig.Do(wasConnectedBefore ? other : new RenewWorkers("n1"));
        Keep("flow", Day);
        if (!wasConnectedBefore)
        {
            _rig.Do(other);
            _rig.Do(new ExpireWorker(2, 0));
        }

        _rig.Restart();

        Assert.Equal("a", Pass(5 * Day));
    }

    [Fact]
    public void A_declared_period_keeps_a_parent_as_long_as_its_failed_child()
    {
        Keep("flow", Day);
        Run("parent", Child(0, "child"));
        _rig.Turn("child", Failed("Broken", "it broke"));
        _rig.Turn("parent", End());

        Assert.Equal("child parent", Pass(5 * Day));
        _rig.Do(new PurgeWorkflow("child"));
        Assert.Equal("", Pass(Day));
    }

    [Fact]
    public void A_declared_period_comes_before_the_setting_until_it_is_taken_back()
    {
        Keep("flow", 30 * Day);
        Run("declared", End());
        Run("other", End(), name: "mail");

        Assert.Equal("declared", Pass(8 * Day, keepEndedMs: 7 * Day));
        Keep("flow", 0);
        Assert.Equal("", Pass(1, keepEndedMs: 7 * Day));
    }

    [Fact]
    public void A_longer_period_keeps_what_the_shorter_one_has_not_taken()
    {
        Keep("flow", Day);
        Run("a", End());
        Pass(Day / 2);
        Keep("flow", 3 * Day);

        Assert.Equal("a", Pass(2 * Day));
        Assert.Equal("", Pass(Day));
    }

    [Fact]
    public void A_workflow_without_a_hub_has_the_longest_period_of_the_hubs_that_can_run_it()
    {
        Keep("flow", Day, hub: "one");
        Keep("flow", 3 * Day, hub: "two");
        Run("a", End());

        Assert.Equal("a", Pass(2 * Day));
        Assert.Equal("", Pass(2 * Day));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_instance_stays_while_it_has_a_problem_an_open_activity_or_a_running_child(bool isDeclared)
    {
        var keepEndedMs = isDeclared ? 0 : Minute;
        Keep("flow", isDeclared ? Minute : 0);
        Keep("child", isDeclared ? Minute : 0);
        _rig.Start("problem");
        _rig.Turn("problem", Activity(0, WorkflowNames.Stuck), End());
        _rig.Start("activity");
        _rig.Turn("activity", Activity(0), End());
        _rig.Start("parent");
        _rig.Turn("parent", Child(0, "child"), End());
        _rig.Turn("child", Child(0, "grandchild"), End());
        _rig.Turn("grandchild");
        Run("plain", End());

        Assert.Equal("activity child grandchild parent problem", Pass(3 * Minute, keepEndedMs));
        _rig.Restart();
        _rig.Do(new RetryParkedWork("problem") { Skips = true });
        _rig.Finish("activity", 0, Result());
        _rig.Do(new RaiseWorkflowEvent("grandchild", "go", null));
        _rig.Turn("grandchild", End());
        Pass(3 * Minute, keepEndedMs);
        Pass(3 * Minute, keepEndedMs);
        Assert.Equal("", Pass(3 * Minute, keepEndedMs));
    }

    [Fact]
    public void The_setting_takes_a_failed_instance_with_the_new_defaults_only_after_its_dismissal()
    {
        Run("earlier", Failed("Broken", "it broke"));
        _rig.Do(new DisconnectWorker(1, long.MaxValue));
        _rig.Do(new ExpireWorker(1, 0));
        _rig.Do(new ConnectWorker(WorkerOf(2) with { Defaults = 10 }));
        _rig.Start("a");
        _rig.Complete(Assert.Single(_rig.Held(worker: 2)), Failed("Broken", "it broke"));

        Assert.Equal("a", Pass(2 * Day, keepEndedMs: Day));
        _rig.Do(new DismissFailure("a", null));
        Assert.Equal("", Pass(Day, keepEndedMs: Day));
    }

    [Fact]
    public void Many_spared_instances_do_not_hold_up_the_others()
    {
        foreach (var id in Enumerable.Range(0, 600).Select(number => $"stuck-{number}"))
        {
            _rig.Start(id);
            _rig.Turn(id, Activity(0, WorkflowNames.Stuck), End());
        }

        _rig.NowUnixMs++;
        Run("plain", End());
        Pass(2 * Day, keepEndedMs: Day);

        Assert.Null(_rig.Info("plain"));
        Assert.Equal(_rig.NowUnixMs + Day, DueUnixMs(keepEndedMs: Day));
    }

    /// <summary>Members of release 0.9 apply the same entry, and must have the same instances.</summary>
    [Fact]
    public void The_setting_spares_nothing_until_the_members_agree()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(LogFormat.RunningWork);
        rig.Connect();
        rig.Start("a");
        rig.Turn("a", Activity(0, WorkflowNames.Stuck), End());

        Assert.Equal(1, rig.Pass(2, keepEndedMs: 1));
    }

    private void Keep(string name, long periodMs, string hub = "", bool coversCanceled = false)
    {
        var declaration = ServiceCoding.Encode(
            new KeepWorkflows([new(NameKind.Workflow, hub, name)], periodMs) { CoversCanceled = coversCanceled });
        Assert.Null(_rig.Apply(ServiceCoding.Decode(declaration)).Rejection);
    }

    private void Run(string id, WorkflowEvent action, string name = "flow")
    {
        _rig.Start(id, name);
        _rig.Turn(id, action);
    }

    private long DueUnixMs(long keepEndedMs) => _rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(keepEndedMs)).DueUnixMs;

    /// <summary>Proposes entries only while they are due, as the leader does. Returns the IDs that are left.</summary>
    private string Pass(long ms, long keepEndedMs = 0)
    {
        _rig.NowUnixMs += ms;
        for (var entries = 0; DueUnixMs(keepEndedMs) <= _rig.NowUnixMs; entries++)
        {
            Assert.InRange(entries, 0, 10);
            _rig.Pass(0, keepEndedMs);
        }

        return string.Join(' ', _rig.Ask<WorkflowPage>(new WorkflowsQuery(100)).Workflows.Select(each => each.Id).Order());
    }
}
