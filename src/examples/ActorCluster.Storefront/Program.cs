// The shop takes orders, and ../ActorCluster.Ledger charges them to prepaid accounts. The two share no code and no database.
// Kill either one, or a node, at any time: once no order is open, the shop's sales equal the ledger's charges.
// With `actorcluster up` running, start each service in a terminal of its own:
//   actorcluster space create tenant-acme
//   dotnet run --project src/examples/ActorCluster.Storefront --urls http://127.0.0.1:5001
//   dotnet run --project src/examples/ActorCluster.Ledger --urls http://127.0.0.1:5002
//   curl -X POST '127.0.0.1:5002/acme/accounts/ann/deposits/1?amount=100'
//   curl -X POST '127.0.0.1:5001/acme/orders/1?customer=ann&total=30'
//   curl 127.0.0.1:5001/acme/sales 127.0.0.1:5002/acme/accounts
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Storefront;
using Microsoft.EntityFrameworkCore;

const string Tenants = "tenant-*";

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
builder.Services.AddActorClusterClient(builder.Configuration["Endpoints"] ?? "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379");
builder.Services.AddActorClusterService("storefront", ReleaseDefaults.V0_11);
builder.Services.RequireSpaceScope().AddAggregate<Order>();
builder.Services.AddDbContext<ShopDb>(db => db.UseSqlite("Data Source=shop.db")).AddAggregateTables<ShopDb>(Tenants);
builder.Services.AddConsumer<Settlement>("shop", consumer =>
{
    consumer.Spaces = Tenants;
    consumer.Concurrency = 4;
    consumer.SkipOtherTypes = true;
});

var app = builder.Build();
using var startup = app.Services.CreateScope();
await startup.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

// A real service takes the tenant from the user's login.
app.UseSpaces(http => http.GetRouteValue("tenant") is string tenant ? $"tenant-{tenant}" : null);
app.MapPost("/{tenant}/orders/{id}", async (string id, string customer, uint total, IAggregateStore<Order> orders) =>
{
    if (customer.Length == 0)
    {
        return Results.BadRequest("an order needs a customer");
    }

    var stored = await orders.UpdateAsync(id, order => order is null ? [new OrderPlaced(customer, total)] : []);
    return stored.State?.Customer == customer && stored.State.Total == total ? Results.Accepted() : Results.Conflict();
});
app.MapGet("/{tenant}/sales", async (ShopDb db, DbProjections<ShopDb> tables, CancellationToken stop) =>
{
    await tables.WaitAsync<Order>(stop);
    return await db.Orders.GroupBy(order => order.Customer).OrderBy(orders => orders.Key).Select(orders => new
    {
        Customer = orders.Key,
        Paid = orders.Where(order => order.Status == OrderStatus.Paid).Sum(order => order.Total),
        Rejected = orders.Count(order => order.Status == OrderStatus.Rejected),
        Open = orders.Count(order => order.Status == OrderStatus.Open),
    }).ToListAsync(stop);
});
app.MapHealthChecks("/health");
await app.RunAsync();
