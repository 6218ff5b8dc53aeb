using ActorCluster.Client;
using ActorCluster.Sagas;

namespace ActorCluster.Shop;

/// <summary>What a customer wants.</summary>
internal sealed record Order(string Item, int Total);

/// <summary>The payment service of the shop. It refuses what is too expensive.</summary>
internal sealed class Bank
{
    public bool Takes(int total) => total <= 1000;
}

/// <summary>The steps of an order. A step may run more than once, so each is idempotent.</summary>
internal sealed class OrderSaga(IKeysClient keys, Bank bank)
{
    public static SagaDefinition<Order> Definition { get; } = SagaDefinition.Named<Order>("order")
        .Step<OrderSaga>("reserve", saga => saga.ReserveAsync, saga => saga.ReleaseAsync)
        .Step<OrderSaga>("pay", saga => saga.PayAsync)
        .With(saga => saga.PublishingTo("orders"));

    /// <summary>The shop has one of each item. The first order that writes the item's key gets it.</summary>
    public async Task<Order> ReserveAsync(Order order, SagaStepContext step, CancellationToken stop)
    {
        var write = await keys.PutIfNewAsync($"stock/{order.Item}", step.SagaId, stop);
        var isMine = write.IsDone || write.Found?.Value == step.SagaId;
        return isMine ? order : throw new SagaStepFailedException($"{order.Item} is sold");
    }

    public async Task ReleaseAsync(Order order, SagaStepContext step, CancellationToken stop)
    {
        if (await keys.GetAsync($"stock/{order.Item}", cancellationToken: stop) is { } reservation && reservation.Value == step.SagaId)
        {
            await keys.DeleteAsync(reservation.Key, stop);
        }
    }

    public Task<Order> PayAsync(Order order, SagaStepContext step, CancellationToken stop) =>
        bank.Takes(order.Total) ? Task.FromResult(order) : throw new SagaStepFailedException("the bank refuses");
}
