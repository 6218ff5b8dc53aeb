using ActorCluster.Admission;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class SagaLeaderChoiceTests
{
    [Fact]
    public async Task A_version_that_only_a_follower_has_does_not_hold_up_the_older_one()
    {
        var order = SagaDefinition.Named("order").WithLimit(1).Step("pay", (_, _) => Task.FromResult(""));
        await using var cluster = await LocalCluster.StartAsync("", order);
        var leader = await cluster.LeaderAsync();
        var deployed = cluster.Nodes.Last(node => node != leader);
        deployed.Sagas.Registry.Register(order.WithVersion(2));

        (await deployed.Sagas.StartAsync("new", "order", "{}")).EnsureSuccess();
        (await leader.Sagas.StartAsync("old", "order", "{}")).EnsureSuccess();

        Assert.Equal(SagaStatus.Completed, (await leader.Sagas.WhenEndedAsync("old").WaitAsync(2 * LocalCluster.Patience))!.Status);
    }

    [Theory]
    [InlineData("own missing", 7, true)]
    [InlineData("own missing", 6, false)]
    [InlineData("missing", 7, false)]
    [InlineData("own other", 7, false)]
    [InlineData(null, 7, false)]
    public void A_successor_is_up_to_date_and_can_run_all_sagas_of_the_leader(string? definitions, long applied, bool isBetter)
    {
        var report = new Abilities(7, applied) { SagaDefinitions = definitions?.Split(' ') };
        Assert.Equal(isBetter, SagaLeaderChoice.IsBetter(report, new HashSet<string> { "own" }, new HashSet<string> { "missing" }, 7));
    }
}
