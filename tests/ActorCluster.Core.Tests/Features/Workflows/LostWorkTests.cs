using ActorCluster.Core.Formats;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>From log format 11 on, a result or a failure that no code will act on is a problem.</summary>
public sealed class LostWorkTests
{
    private const string Unrecorded = "activity 'charge' has completed just before the cancel has refused the next step";

    private readonly WorkflowRig _rig = new(isRevised: false);

    private WorkAges Ages => _rig.Ask<WorkAges>(new WorkAgesQuery());

    [Theory]
    [InlineData(LogFormat.Known, 10, true)]
    [InlineData(LogFormat.Known, 0, false)]
    [InlineData(LogFormat.Services, 11, false)]
    public void A_result_that_the_code_reads_only_after_the_cancel_is_a_problem(int format, int defaults, bool isProblem)
    {
        CancelAfterCharge(format, defaults);
        _rig.Turn("a", Activity(1, "record"));
        _rig.Turn("a", End(WorkflowStatus.Failed));

        string[] expected = isProblem ? [$"{Unrecorded}, and no cleanup ran after it"] : [];
        Assert.Equal(expected, _rig.Parked().Select(item => item.Reason));
    }

    [Theory]
    [InlineData(LogFormat.Known, 1)]
    [InlineData(LogFormat.Services, 0)]
    public void An_unread_result_gets_a_row_only_with_the_format(int format, int rows)
    {
        CancelAfterCharge(format, defaults: 11);

        var store = _rig.State.Context.Store;
        Assert.Equal(rows, LateResults.Of(store, WorkflowRows.Instance(store, "a")!).Count);
    }

    [Fact]
    public void A_result_that_an_earlier_commit_has_recorded_is_no_problem()
    {
        Begin();
        _rig.Turn("a", Activity(0, "charge"));
        _rig.Finish("a", 0, Result());
        var commit = new Format11Commit([], [], [], [StateWaitRig.AppendOf("7")]);
        _rig.Turn("a", Activity(1, WorkflowNames.Commit) with { Commit = commit });
        _rig.Turn("a", Activity(2, WorkflowNames.Commit) with { Failure = new("no_space", "the disk is full") });
        _rig.Turn("a", Timer(3, long.MaxValue / 2));

        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void A_failure_of_another_instance_under_a_child_s_id_stays_dismissed()
    {
        Begin(defaults: 11);
        _rig.Turn("a", Child(0, "b"));
        _rig.Turn("b", Failed("Broken", "it broke"));
        _rig.Start("b");
        _rig.Turn("b", Failed("Broken", "it broke"));
        _rig.Do(new DismissFailure("b", null));

        _rig.Turn("a", End());

        Assert.Equal("", Listed(WaitProblem.Failed));
    }

    [Fact]
    public void An_unread_result_is_no_problem_if_the_code_returns_with_it()
    {
        CancelAfterCharge();
        _rig.Turn("a", End());

        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void An_unread_result_is_no_problem_if_cleanup_follows()
    {
        CancelAfterCharge();
        _rig.Turn("a", Activity(1, "record"));
        _rig.Turn("a", Tagged(2, "refund", WorkflowTags.Undoes, WorkflowTags.Cleanup));
        _rig.Finish("a", 2, Result());
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Empty(_rig.Parked());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_result_that_was_read_is_a_problem_only_if_its_commit_is_interrupted(bool commits)
    {
        Begin();
        _rig.Turn("a", Activity(0, "charge"));
        _rig.Finish("a", 0, Result());
        var refusedCommit = Activity(1, WorkflowNames.Commit) with { Failure = new("no_space", "the disk is full") };
        _rig.Turn("a", commits ? refusedCommit : Timer(1, long.MaxValue / 2));
        if (commits)
        {
            _rig.Turn("a", Timer(2, long.MaxValue / 2));
        }

        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Equal(commits, _rig.Parked().Any(item => item.Reason.StartsWith(Unrecorded, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(LogFormat.Known, 11, false, "bug")]
    [InlineData(LogFormat.Known, 11, true, "bug")]
    [InlineData(LogFormat.Known, 10, false, "")]
    [InlineData(LogFormat.Services, 11, false, "")]
    public void A_child_s_undeclared_failure_is_a_problem_when_its_parent_is_done(int format, int defaults, bool continues, string listed)
    {
        Begin(format, defaults);
        _rig.Turn("a", Child(0, "bug"), Child(1, "declined"), Child(2, "retried"));
        _rig.Turn("bug", Failed("Broken", "it broke"));
        _rig.Turn("declined", Failed("Declined", "no") with { Tags = new Dictionary<string, string> { [WorkflowTags.Ordinary] = "true" } });
        _rig.Turn("retried", Failed("Broken", "it broke"));
        _rig.Turn("a");
        _rig.Turn("a", Child(3, "retried"));
        _rig.Turn("retried", End());
        Assert.Equal("", Listed(WaitProblem.Failed));

        _rig.Turn("a", continues ? new(WorkflowEventKind.Continued) : End());

        Assert.Equal(listed, Listed(WaitProblem.Failed));
    }

    [Fact]
    public void A_reported_stall_is_a_problem_until_the_next_event_has_had_its_turn()
    {
        Flag();
        _rig.Restart();
        _rig.Pass(86_400_000);
        Assert.Equal((1, 0, "a"), (Ages.Stalled, Ages.Mismatched, Listed(WaitProblem.Stalled)));
        Assert.Empty(_rig.Held());

        _rig.Do(new RaiseWorkflowEvent("a", "go", null));
        _rig.Turn("a", Activity(0));

        Assert.Equal((0, 0, ""), (Ages.Stalled, Ages.Mismatched, Listed(WaitProblem.Stalled)));
        Assert.NotNull(_rig.Item("a", 0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_worker_gets_a_reported_stall_and_adds_to_the_history_only_what_its_code_does(bool isFixed)
    {
        Flag();
        var before = _rig.History("a").Count;

        _rig.Connect(id: 2);
        _rig.Complete(Assert.Single(_rig.Held(worker: 2)), isFixed ? [Activity(0)] : []);

        Assert.Equal((0, before + (isFixed ? 2 : 0)), (Ages.Stalled, _rig.History("a").Count));
    }

    [Fact]
    public void A_report_counts_only_for_the_last_turn_of_a_running_execution()
    {
        Begin();
        var first = ReportOf(_rig.TurnOf("a"));
        Assert.Equal(0, _rig.Do(first));
        _rig.Turn("a");
        _rig.Pass(5);
        _rig.Do(new RaiseWorkflowEvent("a", "go", null));
        var second = ReportOf(_rig.TurnOf("a"));
        _rig.Turn("a");

        Assert.Equal(0, _rig.Do(first) + _rig.Do(second with { ExecutionId = "other" }) + _rig.Do(second with { Id = "missing" }));
        Assert.Equal((1, 0), (_rig.Do(second), _rig.Do(second)));
        _rig.Do(new TerminateWorkflow("a", null));
        Assert.Equal((0, 0), (_rig.Do(second), Ages.Stalled));
    }

    private static ReportStall ReportOf(LeasedItem turn) => new(turn.Id, turn.ExecutionId, turn.New[0].AtUnixMs, "it has left its turn");

    private void Flag()
    {
        Begin();
        var report = ReportOf(_rig.TurnOf("a"));
        _rig.Turn("a");
        _rig.Do(report);
    }

    private void CancelAfterCharge(int format = LogFormat.Known, int defaults = 10)
    {
        Begin(format, defaults);
        _rig.Turn("a", Activity(0, "charge"));
        _rig.Finish("a", 0, Result());
        _rig.Do(new CancelWorkflow("a", null));
    }

    private void Begin(int format = LogFormat.Known, int defaults = 10)
    {
        _rig.Agree(format);
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Defaults = defaults }));
        _rig.Start("a");
    }

    private string Listed(WaitProblem problem)
    {
        var page = _rig.Ask<WorkflowPage>(new WorkflowsQuery(10) { Waits = WaitDepth.ForList, Problems = [problem] });
        return string.Join(' ', page.Workflows.Select(each => each.Id));
    }
}
