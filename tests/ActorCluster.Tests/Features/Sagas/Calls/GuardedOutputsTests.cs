using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas.Calls;

[Collection(nameof(SagaHost))]
public sealed class GuardedOutputsTests(SagaHost host)
{
    [Theory]
    [InlineData("small", SagaStatus.Completed, "")]
    [InlineData("large", SagaStatus.Compensated, "the output of step 'large' was too large to keep")]
    internal async Task A_step_fails_only_if_it_reads_an_output_that_was_dropped(string read, SagaStatus status, string error)
    {
        var saga = await host.Node.RunAsync(SagaDefinition.Named(Guid.NewGuid().ToString("N"))
            .Step("small", (_, _) => Task.FromResult("1"))
            .Step("large", (_, _) => Task.FromResult($"\"{new string('x', 4 << 20)}\""))
            .Step("read", (step, _) => Task.FromResult(step.Outputs.GetValueOrDefault(read, ""))));

        Assert.Equal((status, error), (saga.Status, saga.History.First(entry => entry.Step == 2).Error));
    }
}
