using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.Storefront;

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder model) => model.AddActorClusterTables().AggregateTable<Order>().PerSpace();
}
