using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Code that catches an SQL error by which the database has given up the transaction.</summary>
public sealed class LostTransactionTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task The_inbox_fails_an_event_whose_transaction_is_lost_and_takes_it_again()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        var (inbox, received) = (app.Get<Inbox<ShopDb>>(), new TopicEvent<int>(0) { Topic = Topic });
        await using var db = app.NewContext();
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            inbox.HandleOnceAsync(db, "billing", received, () => LoseTransactionAsync(db)));
        Assert.Contains("set a savepoint", failure.Message);

        Assert.True(await inbox.HandleOnceAsync(db, "billing", received, async () =>
        {
            db.Add(new Invoice("1"));
            await db.SaveChangesAsync();
            await db.Database.CurrentTransaction!.CreateSavepointAsync("attempt");
            await Assert.ThrowsAnyAsync<DbException>(() => db.Database.ExecuteSqlRawAsync("SELECT no_such_column"));
            await db.Database.CurrentTransaction.RollbackToSavepointAsync("attempt");
        }));
        Assert.Equal(1, await db.Invoices.CountAsync());
    }

    [Fact]
    public async Task A_projection_reports_a_lost_transaction_and_a_rebuild_throws()
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        var app = await StartAsync(services => services.AddDbProjection<ShopDb, Careless>("sales", Topic));
        await Log.WaitForAsync($"the transaction for offset 1 of topic '{Topic}' cannot commit");
        await app.WaitForHealthAsync(HealthStatus.Degraded);
        Assert.Equal(0, await app.Projections.GetPositionAsync("sales"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.Projections.RebuildAsync("sales"));
    }

    /// <summary>PostgreSQL aborts at any error. In SQLite, the statements undo the first write, as a deadlock does in MySQL.</summary>
    private static Task LoseTransactionAsync(ShopDb db) => db.Database.IsSqlite()
        ? db.Database.ExecuteSqlRawAsync("""DELETE FROM "ActorClusterInbox"; UPDATE "ActorClusterProjections" SET "Position" = -1""")
        : Assert.ThrowsAnyAsync<DbException>(() => db.Database.ExecuteSqlRawAsync("SELECT 1 / 0"));

    private sealed class Careless : IDbProjection<ShopDb>
    {
        public Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken) => LoseTransactionAsync(db);

        public Task ResetAsync(ShopDb db, CancellationToken cancellationToken) => LoseTransactionAsync(db);
    }
}
