using ActorCluster.Workflows.Live;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A live execution goes on only after exactly its own turn.</summary>
public sealed class AnsweredTurnTests
{
    private static readonly P.HistoryEvent Started = new() { OrchestratorStarted = new() };
    private static readonly P.HistoryEvent Signal = new() { EventRaised = new() { Name = "go" } };
    private static readonly P.OrchestratorAction Charge = new() { Id = 3, ScheduleTask = new() { Name = "charge" } };

    [Fact]
    public void Only_a_turn_that_has_read_and_done_nothing_may_leave_no_trace()
    {
        Assert.True(new AnsweredTurn([Started], []).IsRecordedAs([]));
        Assert.False(new AnsweredTurn([Started, Signal], []).IsRecordedAs([]));
        Assert.False(new AnsweredTurn([Started], [Charge]).IsRecordedAs([]));
    }

    [Theory]
    [InlineData(3, "charge", true)]
    [InlineData(3, "refund", false)]
    [InlineData(4, "charge", false)]
    public void The_history_must_have_its_actions(int id, string name, bool fits) => Assert.Equal(
        fits,
        new AnsweredTurn([Started, Signal], [Charge])
            .IsRecordedAs([Started, Signal, new() { EventId = id, TaskScheduled = new() { Name = name } }]));
}
