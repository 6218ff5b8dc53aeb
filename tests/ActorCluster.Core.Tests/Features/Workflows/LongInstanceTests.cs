using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class LongInstanceTests
{
    private static readonly WorkflowEvent LongResult = Result(new string('x', 70_000));

    [Theory]
    [InlineData(LogFormat.Known, true)]
    [InlineData(LogFormat.DeclaredOutcomes, false)]
    public void Only_the_newest_steps_beside_a_fan_out_get_their_turn_at_once(int format, bool isAtOnce)
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(format);
        rig.Connect(slots: 1000);
        rig.Start("a");
        rig.Turn("a", [.. Enumerable.Range(0, 300).Select(task => Activity(task))]);

        rig.Finish("a", 292, Result());
        Assert.Equal(WorkState.Delayed, rig.Item("a")!.State);

        rig.Finish("a", 293, Result());
        Assert.Equal(isAtOnce ? WorkState.Leased : WorkState.Delayed, rig.Item("a")!.State);
    }

    [Theory]
    [InlineData(LogFormat.Known, 1)]
    [InlineData(LogFormat.DeclaredOutcomes, 2)]
    public void The_turns_of_a_long_instance_stay_with_one_worker_although_the_other_is_less_busy(int format, int expected)
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(format);
        rig.Connect(1);
        BecomeLong(rig, "a");
        rig.Connect(2);
        HashSet<long> workers = [];
        for (var turn = 0; turn < 6; turn++)
        {
            rig.Start($"busy-{turn}");
            rig.Do(new RaiseWorkflowEvent("a", "e", null));
            var lease = rig.Item("a")!;
            workers.Add(lease.Worker);
            rig.Do(new CompleteWork(lease.Token, WorkKind.Turn, []));
        }

        Assert.Equal(expected, workers.Count);
    }

    [Fact]
    public void A_history_of_more_than_four_megabytes_is_sent_once()
    {
        var rig = new WorkflowRig();
        rig.Connect();
        var worker = new HistoryKeeper(rig, worker: 1, maxLongWeight: 256 << 20);
        rig.Start("a");
        for (var task = 0; task < 12; task++)
        {
            rig.Complete(Assert.Single(worker.Receive()), Activity(task));
            rig.Complete(Assert.Single(worker.Receive()), Result(new string('x', 500_000)));
        }

        Assert.InRange(worker.SentEvents, 1, 12 * 4);
    }

    [Fact]
    public void A_worker_keeps_only_as_many_long_histories_as_its_bound_allows()
    {
        var rig = new WorkflowRig();
        rig.Connect();
        var worker = new HistoryKeeper(rig, worker: 1, maxLongWeight: 3_000_000);
        for (var number = 0; number < 20; number++)
        {
            BecomeLong(rig, $"w{number}");
            rig.Do(new RaiseWorkflowEvent($"w{number}", "e", null));
            rig.Complete(Assert.Single(worker.Receive()));
        }

        Assert.Equal(3_000_000 / (70_000 * 2 * 3), worker.KeptCount);
    }

    private static void BecomeLong(WorkflowRig rig, string id)
    {
        rig.Start(id);
        rig.Turn(id, Activity(0));
        rig.Finish(id, 0, LongResult);
        rig.Turn(id);
    }
}
