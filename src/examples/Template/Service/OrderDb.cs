using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Design;

public class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder model)
    {
        model.AddActorClusterTables();
        model.AggregateTable<Order>();   // after a deployment or a restore, the table checks its rows itself
    }
}

/// <summary>Makes "dotnet ef" write the migrations for PostgreSQL, whatever the service's settings are.</summary>
public class MigrationsFactory : IDesignTimeDbContextFactory<OrderDb>
{
    public OrderDb CreateDbContext(string[] args) =>
        new(new DbContextOptionsBuilder<OrderDb>().UseNpgsql().UseAggregateTables().Options);
}

/// <summary>SQLite has no migrations here: delete its file after a change of the model. The events fill it again.</summary>
public class CreateDatabase(IServiceScopeFactory scopes) : IHostedService
{
    public async Task StartAsync(CancellationToken stop)
    {
        await using var scope = scopes.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<OrderDb>().Database.EnsureCreatedAsync(stop);
    }

    public Task StopAsync(CancellationToken stop) => Task.CompletedTask;
}
