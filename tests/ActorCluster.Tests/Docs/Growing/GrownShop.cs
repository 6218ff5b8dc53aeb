// GrowingTests compiles this file with the template and guides/growing.md. A comment that names a file stands for the page's lines.
using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Xunit;

public class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder model)
    {
        model.AddActorClusterTables();
        // OrderDb.cs
    }
}

/// <summary>The template's service, which a restart turns into the page's. The data stays.</summary>
internal sealed class GrownShop(FaultMode faults) : IAsyncDisposable
{
    private static readonly ActivityGuard BankGuard = new() { Timeout = TimeSpan.FromSeconds(10) };

    private ActorClusterTestHost _host = null!;
    private WebApplication? _web;
    private bool _isGrown;

    public SilentBank Bank { get; } = new();

    public Outages Outages { get; } = new();

    public IActorCluster Cluster => _host.Cluster;

    public ClusterTestClock Clock => _host.Clock;

    public HttpClient Http => _web!.GetTestClient();

    public async Task StartAsync() => _host = await ActorClusterTestHost.StartAsync(Register);

    public async Task GrowAsync(int tea)
    {
        foreach (var space in OrderSpaces.ForNewOrders.Append("stock"))
        {
            await Cluster.Spaces.CreateAsync(space);
        }

        await faults.RetryAsync(() => new Warehouse(Cluster).AddAsync("tea", tea, "first delivery"));

        // A test host starts anew only at a restore. This one loses nothing.
        _isGrown = true;
        await faults.RepeatAfterRestoreAsync(_host, () => Task.CompletedTask);
        await StartWebAsync();
    }

    /// <summary>As the template does before it has grown.</summary>
    public Task PlaceEarlierAsync(string id) => faults.RetryAsync(() => Cluster.CommitAsync(async commit =>
    {
        if (await commit.TryCreateAsync<Order>(id, new OrderPlaced("tea", 5)))
        {
            commit.Workflow<Payment>().Start(new Bill(id, 5), id: Payment.IdFor(id));
        }
    }));

    public Task PlaceAsync(string id, string item = "tea", uint total = 5) => faults.RetryAsync(async () =>
        (await Http.PostAsJsonAsync($"/orders/{id}", new OrderPlaced(item, total))).EnsureSuccessStatusCode());

    /// <summary>Returns the order's status after the request.</summary>
    public Task<string> CancelAsync(string id) => faults.RetryAsync(async () =>
    {
        using var response = await Http.DeleteAsync($"/orders/{id}");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    });

    public async Task<List<List<Order>>> PagesAsync()
    {
        List<List<Order>> pages = [];
        for (var after = ""; await Http.GetFromJsonAsync<List<Order>>($"/orders?after={after}") is [.., var last] page; after = last.Id)
        {
            pages.Add(page);
        }

        return pages;
    }

    /// <summary>An order is paid if and only if it is charged and shipped, and all other tea is on the shelf.</summary>
    /// <param name="tea">What was delivered.</param>
    /// <param name="withoutStock">The orders whose payments began before there was stock.</param>
    public async Task<List<Order>> CheckBooksAsync(int tea, params string[] withoutStock)
    {
        var orders = (await PagesAsync()).SelectMany(page => page).ToList();
        var paid = orders.Where(order => order.Status == "paid").Select(order => order.Id).Order().ToList();
        var stock = Cluster.InSpace("stock");
        var changes = await stock.Topics.ReadAsync("reservations").ToListAsync();
        var byStatus = changes.GroupBy(change => change.Key)
            .ToLookup(order => order.Last().DataAs<ReservationChanged>()!.Status, order => order.Key);
        var left = (await stock.CommitAsync(commit => commit.LoadAsync<Stock>("tea")))!.Left;

        Assert.DoesNotContain(orders, order => order.Status == "placed");
        Assert.Equal(paid, Bank.Charges.Keys.Order());
        Assert.True(!byStatus["shipped"].Except(paid).Any(), "an order is shipped and unpaid");
        Assert.Equal(paid.Except(withoutStock), byStatus["shipped"].Order());
        Assert.True(!byStatus["held"].Any(), "a reservation is left");
        Assert.True(left == tea - byStatus["shipped"].Count(), $"the stock is wrong: {left}");
        foreach (var space in OrderSpaces.All)
        {
            var stored = await Cluster.InSpace(space).Topics.ReadAsync("orders").Select(each => each.Key).Distinct().ToListAsync();
            Assert.Equal(orders.Select(order => order.Id).Where(id => OrderSpaces.Of(id) == space).Order(), stored.Order());
        }

        return orders;
    }

    public async ValueTask DisposeAsync()
    {
        await (_web?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _host.DisposeAsync();
    }

    private void Register(IServiceCollection services)
    {
        services.AddActorClusterService("orders").AddAggregate<Order>().AddSingleton<Bank>(Bank);
        if (!_isGrown)
        {
            services.AddWorkflows(tasks => tasks.AddOrchestrator<Payment>().AddActivity<Charge>().AddActivity<Refund>())
                .GuardActivity<Charge>(BankGuard).GuardActivity<Refund>(BankGuard);
            return;
        }

        services.AddHostedService<RowWithoutSpace>().AddScoped<OrderService>();
        // Registration.cs
        services.AddSingleton(Outages).AddSingleton<Warehouse, UnreliableWarehouse>();
    }

    private async Task StartWebAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer(server => server.PreserveExecutionContext = true);
        builder.Services.AddRouting().AddScoped(_ => _host.Services.CreateScope())
            .AddScoped(request => request.GetRequiredService<IServiceScope>().ServiceProvider.GetRequiredService<OrderService>());
        var app = builder.Build();
        // Program.cs
        app.MapPost("/orders/{id}", async (string id, OrderPlaced order, OrderService orders) =>
            await orders.PlaceAsync(id, order) ? Results.Ok() : Results.Conflict());
        app.MapDelete("/orders/{id}", async (string id, OrderService orders) =>
        {
            try
            {
                return (await orders.CancelAsync(id))?.Status;
            }
            catch (OrderRefusedException refusal)
            {
                return refusal.Message.Split(' ')[^1];
            }
        });
        app.MapGet("/orders", (string after, OrderService orders) => orders.ListAsync(after: after));
        app.MapGet("/orders/{id}/changes", (string id, OrderService orders) => TypedResults.ServerSentEvents(orders.WatchAsync(id)));
        _web = app;
        await app.StartAsync();
    }

    /// <summary>A migration of a shared database would leave such a row.</summary>
    private sealed class RowWithoutSpace(IServiceScopeFactory scopes) : IHostedService
    {
        public async Task StartAsync(CancellationToken stop)
        {
            await using var scope = scopes.CreateAsyncScope();
            var file = scope.ServiceProvider.GetRequiredService<OrderDb>().Database.GetDbConnection().DataSource;
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
            await connection.OpenAsync(stop);
            await using var insert = connection.CreateCommand();
            insert.CommandText = """
                insert into Orders (TenantSpace, SourceKey, SourceKeyHash, SourceVersion, SourceOffset, Id, Item, Total, Status)
                values ('', 'old', '', 1, 1, 'old', 'tea', 5, 'placed')
                """;
            await insert.ExecuteNonQueryAsync(stop);
        }

        public Task StopAsync(CancellationToken stop) => Task.CompletedTask;
    }
}

/// <summary>Charges some orders without responding.</summary>
internal sealed class SilentBank : Bank
{
    public string[] SilentFor { get; set; } = [];

    public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
    {
        var isAccepted = await base.ChargeAsync(idempotencyKey, total, stop);
        return SilentFor.Contains(idempotencyKey) ? throw new TimeoutException("the bank does not respond") : isAccepted;
    }
}

/// <summary>The orders whose calls to the stock's space time out.</summary>
internal sealed class Outages
{
    public string? AfterReserving { get; set; }

    public string? BeforeReserving { get; set; }

    public string? BeforeEnding { get; set; }

    /// <summary>The reservations that are still on their way.</summary>
    public ConcurrentQueue<Purchase> Delayed { get; } = [];
}

internal sealed class UnreliableWarehouse(IActorCluster cluster, Outages outages) : Warehouse(cluster)
{
    public override async Task<bool> ReserveAsync(Purchase purchase, CancellationToken stop)
    {
        if (purchase.OrderId == outages.BeforeReserving)
        {
            outages.Delayed.Enqueue(purchase);
            throw new TimeoutException("the request is delayed");
        }

        var isReserved = await base.ReserveAsync(purchase, stop);
        return purchase.OrderId == outages.AfterReserving ? throw new TimeoutException("the response is lost") : isReserved;
    }

    public override Task<bool> EndAsync(Outcome outcome, CancellationToken stop) =>
        outcome.Purchase.OrderId == outages.BeforeEnding ? throw new TimeoutException("the request is lost") : base.EndAsync(outcome, stop);
}
