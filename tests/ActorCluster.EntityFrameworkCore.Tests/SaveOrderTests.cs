using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>SQL Server numbers the rows of one save in any order. These tests renumber them before the relay starts.</summary>
public sealed class SaveOrderTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_save_with_shuffled_IDs_keeps_its_order_across_batches_and_before_the_next_save()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Enumerable.Range(1, 400).Select(number => Placed(number)));
        await RenumberAsync(app, """-1 - ("Id" * 157) % 401""");
        await app.SaveAsync(Topic, Placed(401), Placed(402));

        await app.Host.StartAsync();
        await app.Outbox.FlushAsync();
        Assert.Equal(Enumerable.Range(1, 402), await PublishedAsync());
    }

    [Fact]
    public async Task A_parked_event_holds_back_the_later_events_of_its_save_that_have_lower_IDs()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Placed(1), new NewEvent("placed", "ann", "{"), Placed(2), Placed(3, "bob"), Placed(4));
        await RenumberAsync(app, """100 - "Id" """);

        await app.Host.StartAsync();
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 3], await PublishedAsync());
        await app.Outbox.DiscardAsync(Assert.Single(await app.Outbox.ListParkedAsync()).Id);
        await app.Outbox.FlushAsync();
        Assert.Equal([1, 3, 2, 4], await PublishedAsync());
    }

    [Fact]
    public async Task Rows_with_the_random_nonces_of_release_0_6_are_sent_by_ID()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        var random = new Random(1);
        foreach (var number in Enumerable.Range(1, 100))
        {
            var data = Placed(number).Data.Span.ToArray();
            db.Add(new ActorCluster.EntityFrameworkCore.Tables.OutboxRow
            {
                Nonce = random.NextInt64(),
                Target = Topic,
                Key = "ann",
                Data = data,
            });
        }

        await db.SaveChangesAsync();
        await app.SaveAsync(Topic, Placed(101));
        await app.Host.StartAsync();
        await app.Outbox.FlushAsync();
        Assert.Equal(Enumerable.Range(1, 101), await PublishedAsync());
    }

    private static Task RenumberAsync(Instance app, string newId)
    {
        var sql = $"""UPDATE "ActorClusterOutbox" SET "Id" = {newId}""";
        return app.UseAsync(db => db.Database.ExecuteSqlRawAsync(sql));
    }
}
