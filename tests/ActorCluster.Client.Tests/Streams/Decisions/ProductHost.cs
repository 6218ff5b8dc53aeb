using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>A service with the new defaults and an aggregate. Its consumer runs the script that a test gives it.</summary>
public abstract class ProductHost : IAsyncLifetime
{
    protected ActorClusterTestHost Host { get; private set; } = null!;

    protected IActorCluster Cluster => Host.Cluster;

    protected IAggregateStore<Product> Products => Host.Services.GetRequiredService<IAggregateStore<Product>>();

    protected Func<TopicEvent<Wished>, Task> Script { get; set; } = _ => Task.CompletedTask;

    public async Task InitializeAsync() => Host = await ActorClusterTestHost.StartAsync(services => Configure(services
        .AddActorClusterService("shop")
        .AddRefusal<SoldOutException>()
        .AddAggregate<Product>()
        .AddSingleton(this)
        .AddConsumer<Scripted>("wishes", consumer =>
        {
            consumer.Concurrency = 32;
            consumer.Group = new() { MaxAttempts = 1, BlockKey = false };
        })));

    public async Task DisposeAsync() => await Host.DisposeAsync();

    protected virtual void Configure(IServiceCollection services)
    {
    }

    /// <summary>A client with a cache and queues of its own, as another instance has.</summary>
    protected ActorClusterClient NewInstance() => Host.Services.GetRequiredService<ClusterNode>().CreateClient();

    /// <summary>Changes products in one commit of another caller, whatever the calling flow is doing.</summary>
    protected Task AddElsewhereAsync(params (string Key, int Units)[] changes)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(async () =>
            {
                using var other = NewInstance();
                await other.CommitAsync(commit =>
                    Task.WhenAll(changes.Select(each => commit.UpdateAsync(each.Key, Product.Add(each.Units)))));
            });
        }
    }

    protected async Task<int?> LeftAsync(string key) => (await Products.LoadAsync(key)).State?.Left;

    /// <returns>The number of dead letters afterwards.</returns>
    protected async Task<long> WishAsync(int times = 1)
    {
        NewEvent[] wishes = [.. Enumerable.Range(0, times).Select(key => NewEvent.For($"{key}", new Wished("cup")))];
        await Cluster.Topics.PublishAsync("wishes", wishes);
        var done = await Eventually.GetAsync("the wishes are handled", async () =>
            await Cluster.Topics.GetGroupAsync("wishes", "wishes") is { Lag: 0, Position: > 0 } group ? group : null);
        return done.DeadLetters;
    }

    private sealed class Scripted(ProductHost test) : ITopicHandler<Wished>
    {
        public Task HandleAsync(TopicEvent<Wished> wish, CancellationToken stop) => test.Script(wish);
    }
}
