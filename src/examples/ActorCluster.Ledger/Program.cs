// Keeps the prepaid accounts of the shop's customers. ../ActorCluster.Storefront/Program.cs says how to run both services.
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Ledger;
using Microsoft.EntityFrameworkCore;

const string Tenants = "tenant-*";

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
builder.Services.AddActorClusterClient(builder.Configuration["Endpoints"] ?? "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379");
builder.Services.AddActorClusterService("ledger", ReleaseDefaults.V0_11);
builder.Services.RequireSpaceScope().AddAggregate<Account>();
builder.Services.AddDbContext<LedgerDb>(db => db.UseSqlite("Data Source=ledger.db")).AddAggregateTables<LedgerDb>(Tenants);
builder.Services.AddConsumer<Billing>("ledger", consumer =>
{
    consumer.Spaces = Tenants;
    consumer.Concurrency = 4;
    consumer.SkipOtherTypes = true;
});

var app = builder.Build();
using var startup = app.Services.CreateScope();
await startup.ServiceProvider.GetRequiredService<LedgerDb>().Database.EnsureCreatedAsync();

// A real service takes the tenant from the user's login.
app.UseSpaces(http => http.GetRouteValue("tenant") is string tenant ? $"tenant-{tenant}" : null);
app.MapPost("/{tenant}/accounts/{customer}/deposits/{id}", (string customer, string id, uint amount, IAggregateStore<Account> accounts) =>
    accounts.UpdateAsync(customer, requestId: id, _ => [new Deposited(amount)]));
app.MapGet("/{tenant}/accounts", async (LedgerDb db, DbProjections<LedgerDb> tables, CancellationToken stop) =>
{
    await tables.WaitAsync<Account>(stop);
    return await db.Accounts.OrderBy(account => account.Id).ToListAsync(stop);
});
app.MapHealthChecks("/health");
await app.RunAsync();
