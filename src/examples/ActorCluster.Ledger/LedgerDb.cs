using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.Ledger;

internal sealed class LedgerDb(DbContextOptions<LedgerDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    protected override void OnModelCreating(ModelBuilder model) => model.AddActorClusterTables().AggregateTable<Account>().PerSpace();
}
