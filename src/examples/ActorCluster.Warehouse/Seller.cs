using ActorCluster.Client;

namespace ActorCluster.Warehouse;

/// <summary>Places orders through one instance of the publisher, one after the other.</summary>
internal sealed class Seller
{
    private const int MinOrders = 50;

    private readonly IHost _instance;
    private readonly Task<(long Value, long LastOffset)> _selling;
    private volatile bool _isStopping;

    public Seller(IHost instance, Func<int, object> orderOf)
    {
        _instance = instance;
        _selling = Task.Run(() => SellAsync(instance.Services.GetRequiredService<ITopicsClient>(), orderOf));
    }

    /// <summary>Also stops the instance.</summary>
    public async Task<(long Value, long LastOffset)> StopAsync()
    {
        _isStopping = true;
        var sold = await _selling;
        await _instance.StopAsync();
        return sold;
    }

    private async Task<(long Value, long LastOffset)> SellAsync(ITopicsClient topics, Func<int, object> orderOf)
    {
        var (value, offset) = (0L, 0L);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var number = 1; number <= MinOrders || !_isStopping; number++)
        {
            offset = await topics.PublishAsync($"customer-{number % 10}", orderOf(number));
            value += number;
            await pace.WaitForNextTickAsync();
        }

        return (value, offset);
    }
}
