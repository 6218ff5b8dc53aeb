using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class CommitContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_commit_applies_everything_once_or_nothing(Transport transport)
    {
        var (cluster, order) = (Over(transport), new Order($"{Name}/item", 42));
        AtomicCommit Placing(string id) => new AtomicCommit()
            .IfMissing(Name)
            .PutValue(Name, order)
            .Publish(Name, NewEvent.Of("placed", id, order) with { MessageId = id })
            .StartSaga("order", order, id);

        Assert.False((await cluster.CommitAsync(Placing(Name))).IsRepeat);
        Assert.True((await cluster.CommitAsync(Placing(Name))).IsRepeat);
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(Placing($"{Name}-2")));

        Assert.Equal(order, (await cluster.Keys.GetAsync(Name))?.ValueAs<Order>());
        Assert.Equal(order, (await cluster.Topics.ReadAsync(Name).SingleAsync()).DataAs<Order>());
        Assert.Equal(order, (await cluster.Sagas.SearchAsync(new SagaFilter { IdPrefix = Name }).SingleAsync()).InputAs<Order>());
    }
}
