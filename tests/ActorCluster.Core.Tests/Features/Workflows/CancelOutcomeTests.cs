using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class CancelOutcomeTests
{
    private readonly WorkflowRig _rig = new(isRevised: false);

    private WorkflowInfo Shown => _rig.Ask<WorkflowFound>(new WorkflowQuery("a", true) { Waits = WaitDepth.ForOne }).Workflow!;

    [Fact]
    public void The_code_learns_of_a_cancel_when_all_running_activities_have_ended()
    {
        var running = CancelDuring([Activity(0, "mail"), Activity(1, "debit")]);
        Assert.Equal(2, _rig.Ask<UnwantedAttempts>(new UnwantedAttemptsQuery([.. running.Select(each => each.Token)])).Attempts.Count);

        _rig.Complete(running[0], Failure());
        _rig.Do(new RaiseWorkflowEvent("a", "poke", null));
        _rig.Restart();
        _rig.Pass(Compensations.WaitMs - 1);
        Assert.Empty(_rig.Held());

        _rig.Complete(running[1], Result());
        _rig.Pass(0);
        _rig.Turn("a", End(WorkflowStatus.Failed));
        Assert.Equal(
            ["activity 'debit' was interrupted, but completed", "activity 'mail' was interrupted", "no cleanup ran"], Shown.AfterCancel);
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void A_debit_that_completes_after_its_refund_is_a_problem()
    {
        var debit = Assert.Single(CancelDuring([Activity(0, "debit")]));
        _rig.Pass(Compensations.WaitMs);
        _rig.Turn("a", Activity(1, "refund"));
        _rig.Finish("a", 1, Result());
        _rig.Turn("a");

        _rig.Complete(debit, Result());

        Assert.Contains("'debit' has completed only after the cleanup", Assert.Single(_rig.Parked()).Reason);
        _rig.Pass(2, keepEndedMs: 1);
        Assert.Single(_rig.Parked());
        _rig.Do(new PurgeWorkflow("a"));
        Assert.DoesNotContain(_rig.Rows(), row => row[..3] is "147" or "148" or "153" or "168");
    }

    [Fact]
    public void A_debit_that_completes_after_the_refund_of_its_parent_is_a_problem()
    {
        _rig.Agree();
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", Child(0, "c"));
        _rig.Turn("c", Tagged(0, "debit", WorkflowTags.Scope, "1"));
        var debit = Assert.Single(_rig.Held());
        _rig.Do(new CancelWorkflow("a", null));
        _rig.Turn("a");
        _rig.Pass(Compensations.WaitMs);
        _rig.Turn("c");
        _rig.Turn("a", Tagged(1, "refund", WorkflowTags.Undoes, "1"));

        _rig.Complete(debit, Result());

        Assert.Equal("c", Assert.Single(_rig.Parked()).Id);
    }

    [Fact]
    public void Another_commit_is_no_retry_of_a_refused_one()
    {
        CancelDuring([]);
        _rig.Turn("a", Tagged(0, WorkflowNames.Commit, WorkflowTags.CommitName, "refund"));
        _rig.Turn("a", CommitTests.Commit(1, 1));
        _rig.Turn("a");

        Assert.Contains("commit 'refund' failed", Assert.Single(_rig.Parked()).Reason);
    }

    [Fact]
    public void A_failed_cleanup_stays_a_problem_until_it_is_skipped()
    {
        CancelDuring([]);
        FailRefund();
        _rig.Turn("a", End(WorkflowStatus.Failed));

        _rig.Do(new RetryParkedWork("a"));
        Assert.Equal((WorkflowStatus.Terminated, WaitProblem.Parked), (Shown.Status, Assert.Single(Shown.Waits).Problem!.Value));
        Assert.EndsWith("the cleanup has failed: activity 'refund' failed with Broken: it broke", Shown.Failure!.Message);

        _rig.Do(new RetryParkedWork("a") { Skips = true });
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void A_refund_whose_retry_succeeds_is_no_problem()
    {
        CancelDuring([]);
        FailRefund();
        _rig.Turn("a", Activity(2, "refund"));
        _rig.Finish("a", 2, Result());
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Equal(["activity 'refund' completed"], Shown.AfterCancel);
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void The_log_of_the_last_release_replays_without_a_wait_or_a_problem()
    {
        CancelDuring([Activity(0, "debit")], LogFormat.Archives);
        FailRefund();
        _rig.Turn("a", End(WorkflowStatus.Failed));

        Assert.Equal((WorkflowStatus.Terminated, 0), (Shown.Status, Shown.Parked));
    }

    private void FailRefund()
    {
        _rig.Turn("a", Activity(1, "refund"));
        _rig.Finish("a", 1, Failure());
    }

    private List<LeasedItem> CancelDuring(WorkflowEvent[] activities, int format = LogFormat.Known)
    {
        _rig.Agree(format);
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", activities);
        var running = _rig.Held();
        _rig.Do(new CancelWorkflow("a", null));
        return running;
    }
}
