using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

/// <summary>The SDKs derive GUIDs from a turn's time, so two executions of one ID must not share a time.</summary>
public sealed class TurnTimeTests
{
    private static readonly WorkflowEvent Continued = new(WorkflowEventKind.Continued);

    private readonly WorkflowRig _rig = new(isRevised: false);

    /// <summary>How far the time that the code sees in its open turn is ahead of the log's.</summary>
    private long LeadMs => _rig.TurnOf("a").New[0].AtUnixMs - _rig.NowUnixMs;

    [Fact]
    public void Each_turn_of_a_round_is_later_than_all_turns_of_the_round_before()
    {
        Begin();
        for (var round = 0; round < 3; round++)
        {
            Assert.Equal(round, LeadMs);
            _rig.Turn("a", Activity(0));
            _rig.Restart();
            _rig.Finish("a", 0, Result());
            Assert.Equal(round, LeadMs);
            Assert.Equal(_rig.NowUnixMs + round, _rig.History("a")[0].AtUnixMs);
            _rig.Turn("a", Continued);
        }

        _rig.Turn("a", Timer(0, _rig.NowUnixMs + 10));
        _rig.Pass(10);
        Assert.Equal(0, LeadMs);
    }

    [Fact]
    public void An_instance_is_later_than_the_one_that_it_replaces()
    {
        Begin();
        _rig.Turn("a", Continued);
        _rig.Turn("a", End());

        _rig.Start("a");

        Assert.Equal(2, LeadMs);
    }

    [Fact]
    public void An_entry_from_before_the_agreement_keeps_its_time()
    {
        Begin(LogFormat.DeclaredOutcomes);

        _rig.Turn("a", Continued);

        Assert.Equal(0, LeadMs);
    }

    private void Begin(int format = LogFormat.Known)
    {
        _rig.Agree(format);
        _rig.Connect();
        _rig.Start("a");
    }
}
