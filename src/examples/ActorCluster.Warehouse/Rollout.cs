using ActorCluster.Client;
using ActorCluster.Hosting;

namespace ActorCluster.Warehouse;

/// <summary>Deploys the builds in the steps that the refusal prints. Each new instance starts before the old one stops.</summary>
public sealed class Rollout(string endpoints, TextWriter output)
{
    private const string Removal = "orders/OrderPlaced.total is removed";

    private readonly List<IHost> _instances = [];

    /// <returns>The values of all orders, by each service's books.</returns>
    public async Task<(long Sold, long Shipped)> RunAsync()
    {
        await using var cluster = new ActorClusterClient(endpoints);
        try
        {
            var sold = await RenameAsync(cluster);
            var shipped = (await cluster.Streams.Of<Shipping.Books>().LoadAsync(Shipping.Key)).State!.Value;
            output.WriteLine($"sold {sold}, shipped {shipped}");
            return (sold, shipped);
        }
        finally
        {
            _instances.ForEach(instance => instance.Dispose());
        }
    }

    private static async Task AwaitShippingAsync(ActorClusterClient cluster, long offset)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await cluster.Topics.GetGroupAsync("orders", Shipping.Group) is not { } group || group.Position < offset)
        {
            await poll.WaitForNextTickAsync();
        }
    }

    private async Task<long> RenameAsync(ActorClusterClient cluster)
    {
        var first = new Seller(await StartOrdersAsync<Orders.First.OrderPlaced>(), value => new Orders.First.OrderPlaced(value));
        var firstShipping = await StartShippingAsync<Shipping.First>();
        try
        {
            await StartOrdersAsync<Orders.Renamed.OrderPlaced>(Removal);
        }
        catch (InvalidOperationException refusal)
        {
            output.WriteLine(refusal.Message);
        }

        output.WriteLine("1. orders publishes both members");
        var second = new Seller(
            await StartOrdersAsync<Orders.WithBoth.OrderPlaced>(), value => new Orders.WithBoth.OrderPlaced(value, value));
        var withoutAmount = await first.StopAsync();

        output.WriteLine("2. shipping passes the earlier events, and then reads the new member");
        await AwaitShippingAsync(cluster, withoutAmount.LastOffset);
        var shipping = await StartShippingAsync<Shipping.Renamed>(Removal);
        await firstShipping.StopAsync();

        output.WriteLine("3. orders removes the old member");
        var third = new Seller(await StartOrdersAsync<Orders.Renamed.OrderPlaced>(Removal), value => new Orders.Renamed.OrderPlaced(value));
        var later = await Task.WhenAll(second.StopAsync(), third.StopAsync());

        await AwaitShippingAsync(cluster, later.Max(sold => sold.LastOffset));
        await shipping.StopAsync();
        return withoutAmount.Value + later.Sum(sold => sold.Value);
    }

    private Task<IHost> StartOrdersAsync<TEvent>(params string[] changes) =>
        StartAsync("orders", services => services.AddEvents<TEvent>(), changes);

    private Task<IHost> StartShippingAsync<THandler>(params string[] changes)
        where THandler : class =>
        StartAsync("shipping", services => services.AddAggregate<Shipping.Books>().AddConsumer<THandler>(Shipping.Group), changes);

    private async Task<IHost> StartAsync(string name, Action<IServiceCollection> add, string[] changes)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(endpoints)
            .AddActorClusterService(name, service => Array.ForEach(changes, change => service.AcceptChange(change)));
        add(builder.Services);
        _instances.Add(builder.Build());
        await _instances[^1].StartAsync();
        return _instances[^1];
    }
}
