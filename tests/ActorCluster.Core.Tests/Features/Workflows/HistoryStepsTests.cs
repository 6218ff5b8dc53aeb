using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Steps;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class HistoryStepsTests
{
    [Theory]
    [InlineData("1", "Completed after 2")]
    [InlineData("2", "Failed after 1, Completed after 1")]
    public void Only_a_call_with_the_same_input_is_another_attempt(string input, string steps) => Assert.Equal(steps, TextOf(
        Activity(0) with { Data = "1" }, Failure() with { TaskId = 0 }, Activity(1) with { Data = input }, Result() with { TaskId = 1 }));

    [Fact]
    public void A_result_from_an_operator_is_a_skip() => Assert.Equal("Skipped after 1", TextOf(
        Activity(0), Result("true") with { TaskId = 0, Tags = Tagged(0, "", WorkflowTags.Skipped, "true").Tags }));

    private static string TextOf(params WorkflowEvent[] history) =>
        string.Join(", ", HistorySteps.Of(history).Select(step => $"{step.OutcomeIn(hasEnded: true)} after {step.Attempts.Count}"));
}
