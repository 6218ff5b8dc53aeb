using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>A worker that searches a history before the SDK gets the turn needs that history in the turn's own message.</summary>
public sealed class StreamedHistoryTests
{
    private readonly WorkflowRig _rig = new();

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(0, 11, false)]
    [InlineData(11, 11, false)]
    public void A_long_history_is_streamed_only_if_instance_and_worker_have_the_earliest_defaults(int began, int resumed, bool isStreamed)
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Defaults = began }));
        _rig.Start("a");
        _rig.Turn("a", Activity(0) with { Data = new string('x', 600_000) }, Timer(1, _rig.NowUnixMs + 1));
        _rig.Do(new DisconnectWorker(1, long.MaxValue));
        _rig.Do(new ConnectWorker(WorkerOf(2) with { Defaults = resumed }));
        _rig.Pass(1);

        var work = _rig.Ask<LeasedWork>(new LeasedWorkQuery(2, AfterLease: 0, StreamsHistory: true) { Kept = new(8 << 20) });

        Assert.Equal(isStreamed, work.Items.Single(item => item.Kind == WorkKind.Turn).Past is null);
    }
}
