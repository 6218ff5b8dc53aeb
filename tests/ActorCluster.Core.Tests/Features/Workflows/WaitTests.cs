using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>The worker has the workflow "flow", the activities "step" and "other", and no entity.</summary>
public sealed class WaitTests
{
    private const string Account = "@account@x";

    private readonly WorkflowRig _rig = new();

    public WaitTests()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with
        {
            Address = "10.0.0.7:5",
            MaxActivities = 2,
            Filters = [new(WorkKind.Turn, "flow", []), new(WorkKind.Activity, "step", []), new(WorkKind.Activity, "other", [])],
        }));
        _rig.Start("a");
    }

    [Fact]
    public void An_activity_is_unserved_running_or_queued()
    {
        _rig.Turn("a", Activity(0), Activity(1, "other"), Activity(2), Activity(3, "setp"), Timer(4, _rig.NowUnixMs + 50));

        Assert.Equal(
            [
                "activity 'setp', which no connected worker offers",
                "activity 'step', running on worker 10.0.0.7:5 at n1, attempt 1",
                "activity 'other', running on worker 10.0.0.7:5 at n1, attempt 1",
                "activity 'step', queued until a worker has room",
                "a timer",
            ],
            Waits("a").Select(wait => wait.Text));
        Assert.Equal<int?>([3, 0, 1, 2, null], Waits("a").Select(wait => wait.TaskId));
        Assert.Equal(_rig.NowUnixMs + 50, Waits("a")[^1].UntilUnixMs);
        var listed = Assert.Single(List(new(10) { Waits = WaitDepth.ForList }));
        Assert.Equal((WaitProblem.Unserved, 5L), (Assert.Single(listed.Waits).Problem, listed.WaitCount));
    }

    [Fact]
    public void Each_branch_has_its_own_failed_attempts_and_last_error()
    {
        _rig.Turn("a", Activity(0), Activity(1, "other"));
        _rig.Finish("a", 0, Failure());
        _rig.Turn("a", Timer(2, _rig.NowUnixMs + 10));
        Assert.StartsWith("a timer, probably before a retry: activity 'step' has failed with Broken", Waits("a")[1].Text);

        for (var task = 3; task <= 5; task += 2)
        {
            _rig.Pass(10);
            _rig.Turn("a", Activity(task));
            Assert.EndsWith($"attempt {(task + 1) / 2}; the last attempt failed with Broken: it broke", WaitOf("a", task).Text);
            _rig.Finish("a", task, Failure());
            _rig.Turn("a", Timer(task + 1, _rig.NowUnixMs + 10));
        }

        Assert.Equal("a retry of activity 'step', which has failed 3 times, last with Broken: it broke", WaitOf("a", 6).Text);
        Assert.Equal(WaitProblem.Retrying, WaitOf("a", 6).Problem);
        Assert.EndsWith("attempt 1", WaitOf("a", 1).Text);

        _rig.Pass(10);
        _rig.Turn("a", Activity(7));
        _rig.Finish("a", 7, Result());
        _rig.Turn("a", Activity(8), Timer(9, _rig.NowUnixMs + 10));
        Assert.All(Waits("a"), wait => Assert.DoesNotContain("fail", wait.Text));
    }

    [Fact]
    public void An_event_is_named_while_it_is_unread_and_while_no_step_follows_it()
    {
        _rig.Turn("a");
        Assert.Equal("an external event", Only("a").Text);

        _rig.Do(new SuspendWorkflow("a", null));
        _rig.Do(new RaiseWorkflowEvent("a", "aproved", null));
        Assert.Equal("an operator to resume it; it has not yet read the event 'aproved'", Only("a").Text);

        _rig.Do(new ResumeWorkflow("a", null));
        _rig.Turn("a");
        Assert.Equal("an external event; it has received the event 'aproved' and has taken no step since", Only("a").Text);

        _rig.Do(new RaiseWorkflowEvent("a", "approved", null));
        _rig.Turn("a", Timer(0, _rig.NowUnixMs + 10));
        Assert.Equal("a timer", Only("a").Text);
    }

    [Fact]
    public void A_lock_names_its_holder_only_to_a_user_who_may_read_all_workflows()
    {
        var request = new WorkflowEvent(Kind.LockRequested) { TaskId = 0, RequestId = "r", LockSet = [Account] };
        var call = new WorkflowEvent(Kind.EntityCalled) { TaskId = 1, RequestId = "c", Name = "add", Target = Account };
        _rig.Turn("a", request);
        _rig.Turn("a", Activity(1));
        _rig.Start("b");
        _rig.Turn("b", request);
        _rig.Start("c");
        _rig.Turn("c", call);

        Assert.Equal(WaitKind.Activity, Only("a").Kind);
        Assert.Equal("the lock of entity '@account@x', which is locked by instance 'a'", Only("b").Text);
        Assert.Equal("operation 'add' of entity '@account@x', which is locked by instance 'a'", Only("c").Text);
        var entity = Assert.Single(_rig.Ask<EntityPage>(new EntityQuery(Account, false) { Waits = WaitDepth.ForOne }).Entities);
        Assert.Equal("instance 'a' to release its lock", Assert.Single(entity.Waits).Text);
        var hidden = WaitDepth.ForOne with { HidesOthers = true };
        Assert.Equal("the lock of entity '@account@x', which is locked by another instance", Waits("b", hidden)[0].Text);
        Assert.Null(Waits("b", hidden)[0].LockHolder);
        Assert.DoesNotContain("10.0.0.7", Waits("a", hidden)[0].Text);

        _rig.Do(new TerminateWorkflow("b", null));
        _rig.Do(new TerminateWorkflow("a", null));
        Assert.EndsWith("which waits for entity 'account', which no connected worker offers", Only("c").Text);
        Assert.Empty(Waits("a"));
    }

    [Fact]
    public void A_start_time_a_child_and_a_stuck_step_are_waits()
    {
        _rig.Do(new StartWorkflow("later", "flow", null) { StartAtUnixMs = _rig.NowUnixMs + 10 });
        _rig.Turn("a", Child(0, "kid"), Activity(1, WorkflowNames.Stuck) with { Data = "the refund fails" });

        Assert.Equal("its scheduled start", Only("later").Text);
        Assert.Equal("workflow 'child', which no connected worker offers", Only("kid").Text);
        Assert.Equal(
            ["an operator to retry or skip a parked step: the refund fails", "child workflow 'child', instance 'kid'"],
            Waits("a").Select(wait => wait.Text));
    }

    [Fact]
    public void Changed_code_and_a_lost_attempt_show_their_cause()
    {
        _rig.Turn("a", Activity(0));
        _rig.Do(new ExpireWorker(1, Renewals: 0));
        _rig.Connect();
        Assert.Matches("running on worker .*, attempt 2; the last attempt gave no result: .+", Only("a").Text);

        _rig.Finish("a", 0, Result());
        _rig.Do(new RaiseWorkflowEvent("a", "paid", null));
        _rig.Turn("a", Mismatch());

        Assert.Equal(
            "a worker whose code matches its history; the last one reported: it differs; it has not yet read the event 'paid'",
            Only("a").Text);
        Assert.Equal((WaitProblem.Mismatch, 1L), (Only("a").Problem, _rig.Ask<WorkAges>(new WorkAgesQuery()).Mismatched));
    }

    [Fact]
    public void A_filter_finds_the_few_problems_among_many_instances_in_bounded_pages()
    {
        for (var i = 0; i < 11_000; i++)
        {
            _rig.Do(new StartWorkflow($"later-{i}", "flow", null) { StartAtUnixMs = 2 * _rig.NowUnixMs });
        }

        _rig.Turn("a", Activity(0, "setp"), Activity(1));
        var query = new WorkflowsQuery(10) { Waits = WaitDepth.ForList, Problems = [WaitProblem.Unserved] };

        Assert.True(_rig.Ask<WorkflowPage>(query) is { Workflows: [], Next: not null });
        Assert.Equal("a", Assert.Single(List(query)).Id);
        Assert.Equal(1, Assert.Single(List(query with { Problems = null, Activity = "STEP" })).Waits[0].TaskId);
    }

    [Fact]
    public void Each_queue_and_running_activity_has_the_time_of_its_oldest_item()
    {
        var began = _rig.NowUnixMs;
        _rig.Turn("a", Activity(0), Activity(1), Activity(2));
        _rig.Pass(500);
        _rig.Start("b");
        _rig.Turn("b", Activity(0), Activity(1, "setp"));

        var ages = _rig.Ask<WorkAges>(new WorkAgesQuery());

        Assert.Equal(
            [("setp", began + 500, true), ("step", began, false)],
            ages.Queues.Select(each => (each.Queue.Name, each.SinceUnixMs, each.IsUnserved)));
        Assert.Equal(new("step", began), Assert.Single(ages.Running));
    }

    private IReadOnlyList<Wait> Waits(string id, WaitDepth? depth = null) =>
        _rig.Ask<WorkflowFound>(new WorkflowQuery(id, WithPayloads: false) { Waits = depth ?? WaitDepth.ForOne }).Workflow!.Waits;

    private Wait Only(string id) => Assert.Single(Waits(id));

    private Wait WaitOf(string id, int task) => Assert.Single(Waits(id), wait => wait.TaskId == task);

    private List<WorkflowInfo> List(WorkflowsQuery query)
    {
        var page = _rig.Ask<WorkflowPage>(query);
        return page.Next is null ? [.. page.Workflows] : [.. page.Workflows, .. List(query with { After = page.Next })];
    }
}
