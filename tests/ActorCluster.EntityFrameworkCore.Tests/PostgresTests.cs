using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>The tests that need PostgreSQL's own features, such as concurrent writers.</summary>
[Long]
[Collection(PostgresCollection.Name)]
public sealed class PostgresTests(SharedNode node, PostgresServer server) : DatabaseTest(node)
{
    [FactNeeding("postgres")]
    public async Task A_deferred_constraint_parks_only_the_stream_that_violates_it()
    {
        Connection = server.NewDatabase();
        var members = await Members.CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Members.Old>();
        await app.ExecuteAsync(
            """DROP INDEX "IX_Members_Email"; ALTER TABLE "Members" ADD UNIQUE ("Email") DEFERRABLE INITIALLY DEFERRED""");
        await members.AppendAsync("a", new Members.Joined("ann"));
        await app.WaitAsync();
        await members.AppendAsync("twin", new Members.Joined("ann"));
        await members.AppendAsync("b", new Members.Joined("bob"));
        Assert.Equal(["a ann 0", "b bob 0"], await app.RowsAsync(AcceptedRows.Parked));
    }

    [FactNeeding("postgres")]
    public async Task A_row_that_commits_after_rows_with_higher_IDs_is_sent_once()
    {
        Connection = server.NewDatabase();
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Placed(1));
        await using var slow = app.NewContext();
        await slow.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await slow.Database.BeginTransactionAsync();
            app.Outbox.Publish(slow, Topic, Placed(2));
            await slow.SaveChangesAsync();
            await app.SaveAsync(Topic, Placed(3));
            await app.Outbox.FlushAsync();
            await transaction.CommitAsync();
        });
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 3, 2], await PublishedAsync());
    }

    [FactNeeding("postgres")]
    public async Task A_table_parks_text_and_keys_that_PostgreSQL_refuses_and_nothing_during_an_outage()
    {
        Connection = server.NewDatabase();
        var members = await Members.CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        var app = await members.StartAsync<Members.Old>();
        await members.AppendAsync("text", new Members.Joined("te\0a"));
        await members.AppendAsync("k\0ey", new Members.Joined("key"));
        await members.AppendAsync("good", new Members.Joined("good"));
        Assert.Equal(["good good 0"], await app.RowsAsync(AcceptedRows.Parked));
        Assert.Contains("stream 'k\0ey'", (await Assert.ThrowsAsync<ActorClusterException>(() => app.RowsAsync())).Message);

        server.Stop("QUIT");
        try
        {
            await members.AppendAsync("good", new Members.Paid(1));
            await Log.WaitForAsync("has failed and will retry: Failed to connect");
        }
        finally
        {
            server.Start();
        }

        await members.EraseAsync("text");
        await members.EraseAsync("k\0ey");
        await Eventually.HoldsAsync("the table is healthy", app.IsHealthyAsync);
        Assert.Equal(["good good 1"], await app.RowsAsync());
        Assert.DoesNotContain(Log.Lines, line => line.Contains("stream 'good'"));
    }

    [FactNeeding("postgres")]
    public async Task A_schema_that_only_the_search_path_chooses_is_refused_without_a_relay()
    {
        Connection = server.NewDatabase();
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        PostgresServer.Execute(Connection, $"CREATE SCHEMA acme; SET search_path = acme; {db.Database.GenerateCreateScript()}");
        db.Database.SetConnectionString($"{Connection};Search Path=acme");
        Assert.Contains("no relay reads", Assert.Throws<InvalidOperationException>(() => app.Outbox.Publish(db, Topic, Placed(1))).Message);
    }

    [FactNeeding("postgres")]
    public async Task Writers_in_three_instances_keep_the_order_of_each_key()
    {
        Connection = $"{server.NewDatabase()};Pooling=true;Maximum Pool Size=30";
        List<Instance> apps = [];
        while (apps.Count < 3)
        {
            apps.Add(await StartAsync(services => services.AddOutbox<ShopDb>()));
        }

        // Each key moves to the next instance with every event.
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async writer =>
        {
            for (var number = 1; number <= 100; number++)
            {
                await apps[(writer + number) % apps.Count].SaveAsync(Topic, Placed(number, $"c{writer}"));
            }
        }));
        await apps[0].Outbox.FlushAsync();

        foreach (var writer in Enumerable.Range(0, 12))
        {
            Assert.Equal(Enumerable.Range(1, 100), await PublishedAsync($"c{writer}"));
        }

        Assert.DoesNotContain(Log.Lines, line => line.Contains("will retry"));
    }
}
