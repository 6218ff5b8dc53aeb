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
