using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class RecordedRefusalTests : ServiceDeployments
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refusal_of_a_decision_or_a_look_matches_its_base_classes(bool isLook)
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                var refusal = (DecisionRefusedException)await Record.ExceptionAsync(() => isLook
                    ? context.WaitUntilAsync<Shelf>("tea", _ => throw new SoldOutException())
                    : context.UpdateAsync<Shelf>("tea", _ => throw new SoldOutException()));
                return new[] { refusal.Is<SoldOutException>(), refusal.Is<ShopException>(), refusal.Is<IOException>() };
            }),
            configure: worker => worker.Services.AddRefusal<ShopException>());

        await StartAsync();

        Assert.Equal("[true,true,false]", (await EndAsync()).SerializedOutput);
    }

    [Theory]
    [InlineData("Shop.Before.SoldOutException", true)]
    [InlineData("Shop.Stock+SoldOutException", true)]
    [InlineData("Shop.Before.NotSoldOutException", false)]
    public void A_class_that_is_gone_matches_by_its_name(string recorded, bool matches) =>
        Assert.Equal(matches, new DecisionRefusedException(recorded, "none left").Is<SoldOutException>());

    [Fact]
    public void A_namesake_that_still_exists_is_another_refusal() =>
        Assert.False(new DecisionRefusedException($"{typeof(Cinema.SoldOutException)}", "no seat left").Is<SoldOutException>());

    private class ShopException : Exception;

    private sealed class SoldOutException : ShopException;

    private static class Cinema
    {
        public sealed class SoldOutException : Exception;
    }
}
