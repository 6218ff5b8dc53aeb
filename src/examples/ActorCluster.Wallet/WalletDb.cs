using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.Wallet;

[Topic("top-ups")]
internal sealed record TopUp(string Id, string Owner, uint Amount);

/// <summary>The payments that customers have made. A row and its event are saved in one transaction.</summary>
internal sealed class WalletDb(DbContextOptions<WalletDb> options) : DbContext(options)
{
    public DbSet<TopUp> TopUps => Set<TopUp>();

    protected override void OnModelCreating(ModelBuilder model) => model.AddActorClusterTables();
}
