using System.Text;
using System.Text.Json;
using ActorCluster.Kv;
using ActorCluster.Sagas;

namespace ActorCluster.Shop;

/// <summary>What a customer wants.</summary>
internal sealed record Order(string Item, int Total);

/// <summary>The payment service of the shop. It refuses what is too expensive.</summary>
internal sealed class Bank
{
    public bool Takes(int total) => total <= 1000;
}

/// <summary>The steps of an order. Each of them may run again, so it must do no harm twice.</summary>
internal sealed class OrderSaga(IKeyValueStore keys, Bank bank)
{
    /// <summary>Each item is there once: it is reserved by writing who has it, if nobody has.</summary>
    public async Task<string> ReserveAsync(SagaStepContext step, CancellationToken stop)
    {
        var item = $"stock/{OrderOf(step).Item}";
        var isMine = await keys.PutIfAsync(item, Encoding.UTF8.GetBytes(step.SagaId), version: 0, stop)
            || (await keys.GetAsync(item, cancellationToken: stop))?.Text == step.SagaId;
        return isMine ? "" : throw new SagaStepFailedException($"{item} is sold");
    }

    public async Task<string> ReleaseAsync(SagaStepContext step, CancellationToken stop)
    {
        var item = $"stock/{OrderOf(step).Item}";
        if ((await keys.GetAsync(item, cancellationToken: stop))?.Text == step.SagaId)
        {
            await keys.DeleteAsync(item, stop);
        }

        return "";
    }

    public Task<string> PayAsync(SagaStepContext step, CancellationToken stop) =>
        bank.Takes(OrderOf(step).Total) ? Task.FromResult("") : throw new SagaStepFailedException("the bank refuses");

    private static Order OrderOf(SagaStepContext step) => JsonSerializer.Deserialize<Order>(step.Input)!;
}
