using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class SagasContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_saga_in_CSharp_uses_the_cluster_and_completes_after_its_signal(Transport transport)
    {
        var cluster = Over(transport);
        await cluster.Sagas.StartAsync("order", new Order(Name, 42), id: Name);
        await cluster.Sagas.SignalAsync(Name, "paid", new { Receipt = 7 });
        var ended = await cluster.Sagas.WaitForEndAsync(Name);
        Assert.Equal((SagaStatus.Completed, """{"receipt":7}"""), (ended.Status, ended.Outputs["paid"].ToString()));
        Assert.NotNull(await cluster.Keys.GetAsync(Name));

        Assert.Equal(Name, (await cluster.Sagas.SearchAsync(new SagaFilter { IdPrefix = Name }).SingleAsync()).Id);
        Assert.True(await cluster.Sagas.DeleteAsync(Name));
        Assert.Null(await cluster.Sagas.GetAsync(Name));
    }

    [Theory, BothTransports]
    public async Task A_canceled_saga_is_compensated_and_can_start_again(Transport transport)
    {
        var cluster = Over(transport);
        var id = await cluster.Sagas.StartAsync("order", new Order(Name, 42));
        await WhenWaitingAsync(cluster, id);
        await cluster.Sagas.CancelAsync(id, "100% too late");
        Assert.Contains("100% too late", (await cluster.Sagas.WaitForEndAsync(id)).Error);
        Assert.Null(await cluster.Keys.GetAsync(Name));

        var again = await cluster.Sagas.StartAgainAsync(id);
        await WhenWaitingAsync(cluster, again);
        await cluster.Sagas.SkipAsync(again, "paid");
        Assert.Equal(SagaStatus.Completed, (await cluster.Sagas.WaitForEndAsync(again)).Status);
    }

    [Theory, BothTransports]
    public async Task Each_refusal_throws(Transport transport)
    {
        var (sagas, order) = (Over(transport).Sagas, new Order(Name, 42));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => sagas.StartAsync("order", order, id: "a@example.test"));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => sagas.StartAsync("odrer", order, Name));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => sagas.SignalAsync(Name, "paid"));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => sagas.CancelAsync(Name));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => sagas.RetryAsync(Name));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => sagas.WaitForEndAsync(Name));

        await sagas.StartAsync("order", order, Name);
        await AssertRefusedAsync(ErrorCodes.Conflict, () => sagas.StartAsync("order", order with { Total = 1 }, Name));
        await AssertRefusedAsync(ErrorCodes.TooLarge, () => sagas.CancelAsync(Name, new string('x', 10_000)));
    }

    private static Task WhenWaitingAsync(IActorCluster cluster, string id) =>
        Eventually.HoldsAsync("the saga waits", async () => await cluster.Sagas.GetAsync(id) is { Next: [{ Waiting: "signal" }] });
}
