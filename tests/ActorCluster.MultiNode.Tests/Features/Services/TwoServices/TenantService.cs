using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.MultiNode.Tests.Services.TwoServices;

/// <summary>A web service with one aggregate, its table and one handler. Each route begins with the tenant.</summary>
internal static class TenantService
{
    private const string Tenants = "tenant-*";

    public static async Task<int> RunAsync<TAggregate, THandler>(string name, string endpoints, Action<RouteGroupBuilder> map)
        where TAggregate : class
        where THandler : class
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddSimpleConsole()
            .AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
        builder.Services.AddRoutingCore().AddActorClusterClient(endpoints);
        builder.Services.AddActorClusterService(name);
        builder.Services.RequireSpaceScope().AddAggregate<TAggregate>();
        builder.Services.AddDbContext<TenantDb<TAggregate>>(db => db.UseSqlite($"Data Source={name}.db"))
            .AddAggregateTables<TenantDb<TAggregate>>(Tenants);
        builder.Services.AddConsumer<THandler>(name, consumer =>
        {
            consumer.Spaces = Tenants;
            consumer.Concurrency = 4;
            consumer.SkipOtherTypes = true;
        });

        await using var app = builder.Build();
        await using var startup = app.Services.CreateAsyncScope();
        await startup.ServiceProvider.GetRequiredService<TenantDb<TAggregate>>().Database.EnsureCreatedAsync();
        app.UseSpaces(http => http.GetRouteValue("tenant") is string tenant ? $"tenant-{tenant}" : null);
        map(app.MapGroup("/{tenant}"));
        await app.RunAsync();
        return 0;
    }
}

internal sealed class TenantDb<TAggregate>(DbContextOptions<TenantDb<TAggregate>> options) : DbContext(options)
    where TAggregate : class
{
    public DbSet<TAggregate> Rows => Set<TAggregate>();

    protected override void OnModelCreating(ModelBuilder model) => model.AddActorClusterTables().AggregateTable<TAggregate>().PerSpace();
}
