using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Tests.EntityFrameworkCore;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>
/// An instance of a shop for the tenants t-*. An order goes from the database through the outbox to a consumer. That starts a workflow,
/// which books the order in the topic "ledger" under the owner that its activity reads. A projection sums the ledger by owner.
/// </summary>
internal sealed class TenantApplication(IHost host) : IAsyncDisposable
{
    public IActorCluster Cluster => host.Services.GetRequiredService<IActorCluster>();

    public static async Task<TenantApplication> StartAsync(
        string endpoints, string folder, TimeSpan bookAfter = default, string spaces = "t-*")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        ShopDb.AddTo(builder.Services, $"Data Source={Path.Combine(folder, "shop.db")}")
            .AddActorClusterClient($"Endpoints={endpoints};RetryFor=00:01:00")
            .AddOutbox<ShopDb>(spaces)
            .AddDbProjection<ShopDb, SalesProjection>("sales", "ledger", spaces)
            .AddConsumer<Handler>("orders", "books", consumer => consumer.Spaces = spaces)
            .AddWorkflows(tasks => tasks.AddActivity<ReadOwner>().AddOrchestratorFunc<Order>("Book", async (context, order) =>
            {
                await (bookAfter > TimeSpan.Zero ? context.CreateTimer(bookAfter, default) : Task.CompletedTask);
                var owner = await context.CallActivityAsync<string>(nameof(ReadOwner), "owner");
                await context.CommitAsync(new AtomicCommit().Publish("ledger", order.Id, order with { Customer = owner }));
            }))
            .InSpaces(spaces);
        var built = builder.Build();
        var application = new TenantApplication(built);
        await using var db = application.NewContext();
        await db.Database.EnsureCreatedAsync();
        await built.StartAsync();
        return application;
    }

    public async Task AddTenantAsync(string tenant)
    {
        await Cluster.Spaces.CreateAsync(tenant);
        var opened = NewEvent.Of("opened", tenant, 0) with { MessageId = tenant };
        await Cluster.InSpace(tenant).CommitAsync(new AtomicCommit().Put("owner", tenant).Publish("history", opened));
    }

    public async Task OrderAsync(string tenant)
    {
        using var scope = SpaceScope.Enter(tenant);
        await using var db = NewContext();
        var order = db.Add(new Order($"{Guid.NewGuid():N}", tenant, Random.Shared.Next(1, 1000))).Entity;
        host.Services.GetRequiredService<Outbox<ShopDb>>().Publish(db, "orders", order.Id, order);
        await db.SaveChangesAsync();
    }

    /// <summary>Waits by the database alone, so that it wakes no space. Then compares the tenant's ledger with its orders.</summary>
    public async Task AssertBooksAsync(string tenant)
    {
        await using var db = NewContext();
        var orders = await db.Orders.Where(order => order.Customer == tenant).ToListAsync();
        var sales = await Eventually.GetAsync($"the orders of {tenant} are booked", () =>
            db.Sales.AsNoTracking().SingleOrDefaultAsync(each => each.Id == tenant && each.Orders >= orders.Count));
        var ledger = await Cluster.InSpace(tenant).Topics.ReadAsync("ledger").Select(each => each.DataAs<Order>()!).ToListAsync();
        Assert.Equal(orders.OrderBy(order => order.Id), ledger.OrderBy(order => order.Id));
        Assert.Equal(orders.Sum(order => order.Total), sales.Total);
    }

    public async Task<string> ProblemsAsync()
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return string.Concat(report.Entries.Values.Select(entry => entry.Description));
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private ShopDb NewContext() => host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext();

    private sealed class Handler : ITopicHandler<Order>
    {
        public Task HandleAsync(TopicEvent<Order> received, CancellationToken cancellationToken) =>
            Task.FromResult(received.Commit.StartWorkflow("Book", received.Data));
    }

    private sealed class ReadOwner(IActorCluster cluster) : TaskActivity<string, string>
    {
        public override async Task<string> RunAsync(TaskActivityContext context, string input) =>
            $"{(await cluster.Keys.GetAsync(input))?.Value}";
    }
}
