using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class RoutingTests
{
    private const string Counter = "@counter@1";

    private readonly WorkflowRig _rig = new();

    [Fact]
    public void Work_of_a_hub_and_all_that_it_starts_never_goes_to_another_named_hub()
    {
        _rig.Do(new ConnectWorker(WorkerOf(2) with { Hub = "staging" }));
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Hub = "production" }));
        _rig.Do(new StartWorkflow("a", "flow", null) { Hub = "production" });
        _rig.Turn("a", Activity(0), Activity(1), Child(2, "c"), new(Kind.EntityCalled) { TaskId = 3, Target = Counter, Name = "add" });
        _rig.Do(new SignalEntity(Counter, "add", null) { Hub = "staging" });
        _rig.Restart();
        Assert.Empty(_rig.Held(2));

        _rig.Turn(Counter, new(Kind.EntityCompleted), Child(0, "d"));
        Assert.Equal(Counter, Assert.Single(_rig.Held(2)).Id);
        _rig.Start("without a hub");
        Assert.Equal(2, _rig.Held(2).Count);
    }

    [Fact]
    public void A_worker_from_before_the_agreement_gives_back_the_work_of_other_hubs_when_it_names_its_own()
    {
        _rig.Connect();
        _rig.Do(new StartWorkflow("a", "flow", null) { Hub = "production" });
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Hub = "staging" }));

        Assert.Empty(_rig.Held());
    }

    [Theory]
    [InlineData("", "none")]
    [InlineData("2.0", "none, 2")]
    [InlineData("10", "none, 2, 9, 10")]
    [InlineData(null, "none, 2, 9, 10, 10.1")]
    public void A_worker_gets_no_version_beyond_its_newest(string? newest, string taken)
    {
        _rig.Start("none");
        Array.ForEach(["2", "9", "10", "10.1"], version => _rig.Do(new StartWorkflow(version, "flow", null) { Version = version }));
        _rig.Restart();
        _rig.Do(new ConnectWorker(WorkerOf(1) with { NewestVersion = newest }));

        Assert.Equal(taken, string.Join(", ", _rig.Held().Select(item => item.Id)));
    }

    [Theory]
    [InlineData("2.0", 1)]
    [InlineData("", 1)]
    [InlineData("1.0", 0)]
    public void An_activity_without_a_version_suits_a_worker_with_that_of_its_instance(string version, int count)
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Filters = [new(WorkKind.Turn, "flow", ["2.0"])] }));
        _rig.Do(new ConnectWorker(WorkerOf(2) with { Filters = [new(WorkKind.Activity, "step", [version])] }));
        _rig.Do(new StartWorkflow("a", "flow", null) { Version = "2.0" });
        _rig.Turn("a", Activity(0));

        Assert.Equal(count, _rig.Held(2).Count(item => item.New[0].Version is null));
    }

    [Fact]
    public void A_start_without_a_version_waits_for_the_newest_worker_and_follows_a_rollback()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with { NewestVersion = "9" }));
        _rig.Do(new ConnectWorker(WorkerOf(2, slots: 1) with { Filters = [new(WorkKind.Turn, "flow", ["10", "9"])] }));
        _rig.Start("a");
        _rig.Start("b");
        Assert.Equal(("10", 0), (Assert.Single(_rig.Held(2)).New[1].Version, _rig.Held().Count));

        _rig.Do(new StopWorker(2, HasStopped: true));
        Assert.Equal(["9", "9"], _rig.Held().Select(turn => turn.New[1].Version));
    }

    [Fact]
    public void An_instance_keeps_its_version_once_it_has_run()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", new WorkflowEvent(Kind.Continued));
        _rig.Do(new StopWorker(1, HasStopped: true));
        _rig.Do(new ConnectWorker(WorkerOf(1) with { NewestVersion = "2" }));

        Assert.Null(_rig.TurnOf("a").New[1].Version);
    }

    [Fact]
    public void An_instance_from_before_the_upgrade_gets_no_version_and_no_notice_of_its_cancellation()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(format: 7);
        rig.Start("a");
        rig.Agree();
        rig.Do(new ConnectWorker(WorkerOf(1) with { NewestVersion = "2" }));
        rig.Turn("a", Activity(0));
        rig.Do(new CancelWorkflow("a", null));
        rig.Pass(Core.Workflows.Rules.Compensations.WaitMs);

        Assert.Equal((null, "ActivityFailed 0, EventRaised"), (rig.Info("a")!.Version, rig.Turn("a")));
    }

    [Fact]
    public void An_activity_goes_to_an_older_worker_only_if_none_has_its_version()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1, slots: 1) with { NewestVersion = "2" }));
        _rig.Do(new ConnectWorker(WorkerOf(2) with { NewestVersion = "" }));
        _rig.Start("a");
        _rig.Turn("a", Activity(0) with { Version = "2" }, Activity(1) with { Version = "2" });
        Assert.Empty(_rig.Held(2));

        _rig.Do(new StopWorker(1, HasStopped: false));
        Assert.Equal("step", _rig.Running(2));
    }

    [Fact]
    public void A_recursive_termination_reaches_descendants_that_no_parent_awaits()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", Child(0, "earlier"), Child(1, "failed"), Child(2, "purged"), new(Kind.Continued));
        _rig.Turn("failed", Child(0, "orphan 1"), End(WorkflowStatus.Failed));
        _rig.Turn("purged", Child(0, "orphan 2"), End());
        _rig.Do(new PurgeWorkflow("purged"));
        _rig.Start("purged");
        _rig.Turn("a", End());

        Assert.Equal(1, _rig.Do(new TerminateWorkflow("failed", null) { IsRecursive = true }));
        Assert.Equal(2, _rig.Do(new TerminateWorkflow("a", null) { IsRecursive = true }));
        Assert.Equal("purged", Assert.Single(_rig.Held()).Id);
        Assert.DoesNotContain(_rig.Rows(), row => row.StartsWith("170", StringComparison.Ordinal));
    }

    [Fact]
    public void Events_pass_to_a_new_execution_in_the_order_of_their_arrival()
    {
        Receive("x 0", "x 1", "y 2", "x 3", "go 0", "x 4");
        Raise("y 5");

        // The .NET SDK has consumed "x 0" and "go". It sends what it had buffered, and carries over what came after the decision.
        _rig.Turn("a", new(Kind.Continued), Carried("x 4"), Sent(0, "x 1"), Sent(1, "x 3"), Sent(2, "y 2"));

        Assert.Equal("1 2 3 4 5", DataOfNextTurn());
    }

    [Fact]
    public void Events_keep_their_order_if_the_execution_awaits_a_task_before_it_continues()
    {
        Receive("x 1", "x 2", "go 0", "x 3");
        _rig.Turn("a", Sent(0, "x 1"), Sent(1, "x 2"));
        _rig.Turn("a", new(Kind.Continued), Carried("x 3"), Carried("x 1"), Carried("x 2"));

        Assert.Equal("1 2 3", DataOfNextTurn());
    }

    private static WorkflowEvent Carried(string item) => new(Kind.CarriedOver) { Name = item.Split(' ')[0], Data = item.Split(' ')[1] };

    private static WorkflowEvent Sent(int task, string item) => Carried(item) with { Kind = Kind.EventSent, TaskId = task, Target = "a" };

    private void Raise(string item) => _rig.Do(new RaiseWorkflowEvent("a", Carried(item).Name!, Carried(item).Data));

    private void Receive(params string[] items)
    {
        _rig.Start("a");
        Array.ForEach(items, Raise);
        _rig.Connect();
    }

    private string DataOfNextTurn() =>
        string.Join(' ', _rig.TurnOf("a").New.Where(each => each.Kind == Kind.EventRaised).Select(each => each.Data));
}
