using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.TemplateShop;

/// <summary>Registers the template in a host that has neither its settings nor its migrations.</summary>
public static class ShopTables
{
    /// <summary>For a client with local tables. The folder becomes the host's only setting.</summary>
    public static void AddLocalOrders(IServiceCollection services, string folder)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("ActorClusterService:TablesFolder", folder)]).Build();
        services.AddSingleton<IConfiguration>(settings).AddOrders();
    }

    /// <summary>For a database of the application's own, in place of the template's PostgreSQL. The host's start creates it.</summary>
    public static void AddOrdersIn(IServiceCollection services, Action<DbContextOptionsBuilder> useDatabase)
    {
        CreateAtStart(services).AddOrders(postgres: "");
        services.Remove(services.First(useNpgsql => useNpgsql.ServiceType == typeof(IDbContextOptionsConfiguration<OrderDb>)));
        services.ConfigureDbContext<OrderDb>(useDatabase);
    }

    public static IServiceCollection CreateAtStart(IServiceCollection services) => services.AddHostedService<CreateDatabase>();

    private sealed class CreateDatabase(IServiceScopeFactory scopes) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await using var scope = scopes.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<OrderDb>().Database.EnsureCreatedAsync(cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
