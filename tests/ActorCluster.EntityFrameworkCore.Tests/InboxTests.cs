using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class InboxTests(SharedNode node) : DatabaseTest(node)
{
    private TopicEvent<int> First => new(0) { Topic = Topic, Offset = 1, At = DateTimeOffset.UnixEpoch };

    [Fact]
    public async Task Concurrent_deliveries_of_an_event_write_and_publish_once()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>().AddOutbox<ShopDb>());
        var handled = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => app.UseAsync(db =>
            app.Get<Inbox<ShopDb>>().HandleOnceAsync(db, "billing", First, () =>
            {
                db.Add(new Invoice("1"));
                app.Outbox.Publish(db, Topic, Placed(1));
                return Task.CompletedTask;
            })))));
        await app.Outbox.FlushAsync();

        Assert.Single(handled, isNew => isNew);
        Assert.Equal(1, await app.UseAsync(db => db.Invoices.CountAsync()));
        Assert.Equal([1], await PublishedAsync());
    }

    [Fact]
    public async Task Another_group_or_a_restored_topic_is_no_duplicate()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        Assert.True(await BillAsync(app, "billing", First));
        Assert.False(await BillAsync(app, "billing", First with { Delivery = 2 }));
        Assert.True(await BillAsync(app, "audit", First));
        Assert.True(await BillAsync(app, "billing", First with { At = First.At.AddDays(1) }));
    }

    /// <summary>The topic now has another event at offset 1, and ends at offset 2.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task An_event_that_a_restore_has_lost_is_a_duplicate_when_it_is_published_again(long lostOffset)
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2) with { MessageId = "m" }]);
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        var lost = First with { Offset = lostOffset, Type = "placed", Key = "ann", MessageId = "m" };
        var again = lost with { Offset = 2, At = lost.At.AddMinutes(1) };
        Assert.True(await BillAsync(app, "billing", lost));

        Assert.False(await BillAsync(app, "billing", again));
        Assert.False(await BillAsync(app, "billing", again with { Delivery = 2 }));
        Assert.Equal(1, await app.UseAsync(db => db.Invoices.CountAsync()));
        Assert.True(await BillAsync(app, "audit", again));
        Assert.True(await BillAsync(app, "billing", again with { At = again.At.AddMinutes(1), Key = "bob" }));

        // The topic still has the second copy, so a third one is a publisher's new use of the ID.
        Assert.True(await BillAsync(app, "billing", again with { Offset = 4 }));
    }

    [Fact]
    public async Task The_row_of_a_message_id_is_deleted_when_it_is_old()
    {
        var past = await BuildAsync(services => services.AddInbox<ShopDb>().AddSingleton<TimeProvider>(new EightDaysAgo()));
        var app = await BuildAsync(services => services.AddInbox<ShopDb>());
        await BillAsync(past, "deleted", First with { MessageId = "old" });
        await BillAsync(app, "deleted", First with { Offset = 2, MessageId = "young" });
        Assert.Equal(4, await app.UseAsync(db => db.CountAsync("ActorClusterInbox")));

        await app.Host.StartAsync();
        await Eventually.HoldsAsync("two rows are left", async () => await app.UseAsync(db => db.CountAsync("ActorClusterInbox")) <= 2);
        Assert.False(await BillAsync(app, "deleted", First with { Offset = 2, MessageId = "young", At = First.At.AddMinutes(1) }));
    }

    [Fact]
    public async Task A_failed_handler_leaves_nothing_behind_and_is_not_repeated_on_its_context()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        await using var db = app.NewContext();
        var (inbox, calls) = (app.Get<Inbox<ShopDb>>(), 0);

        // The execution strategies of both providers would retry this exception.
        await Assert.ThrowsAsync<TimeoutException>(() => inbox.HandleOnceAsync(db, "billing", First, async () =>
        {
            calls++;
            db.Add(new Invoice("saved"));
            await db.SaveChangesAsync();
            db.Add(new Invoice("unsaved"));
            throw new TimeoutException();
        }));
        Assert.Equal(1, calls);

        Assert.True(await inbox.HandleOnceAsync(db, "billing", First, () => Task.FromResult(db.Add(new Invoice("retried")))));
        Assert.Equal(["retried"], await db.Invoices.Select(invoice => invoice.OrderId).ToListAsync());
    }

    [Fact]
    public async Task A_change_outside_the_callback_is_refused()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        await using var db = app.NewContext();
        db.Add(new Invoice("early"));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            app.Get<Inbox<ShopDb>>().HandleOnceAsync(db, "billing", First, () => Task.CompletedTask));
    }

    [Fact]
    public async Task A_callback_that_adds_to_the_events_commit_is_refused_and_stays_unrecorded()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        var (inbox, received) = (app.Get<Inbox<ShopDb>>(), First with { Group = "billing" });
        await using var db = app.NewContext();
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            inbox.HandleOnceAsync(db, received, () => Task.FromResult(received.Commit.Put("billed", "1"))));
        Assert.True(await inbox.HandleOnceAsync(db, received, () => Task.CompletedTask));
    }

    [Fact]
    public async Task A_row_is_deleted_only_when_it_is_old_and_its_group_has_passed_it()
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2), Placed(3)]);
        await Cluster.Topics.UpdateGroupAsync(Topic, "billing", new(), TopicStart.Offset(3));
        var past = await BuildAsync(services => services.AddInbox<ShopDb>().AddSingleton<TimeProvider>(new EightDaysAgo()));
        var app = await BuildAsync(services => services.AddInbox<ShopDb>());
        await BillAsync(past, "billing", First);
        await BillAsync(app, "billing", First with { Offset = 2 });
        await BillAsync(past, "billing", First with { Offset = 3 });
        await BillAsync(past, "deleted", First);

        // The cleaner takes the groups in the order of their names.
        await app.Host.StartAsync();
        await Eventually.HoldsAsync("two rows are left", async () => await app.UseAsync(db => db.CountAsync("ActorClusterInbox")) <= 2);
        Assert.False(await BillAsync(app, "billing", First with { Offset = 2 }));
        Assert.False(await BillAsync(app, "billing", First with { Offset = 3 }));
    }

    private static Task<bool> BillAsync(Instance app, string group, TopicEvent<int> received) => app.UseAsync(db =>
        app.Get<Inbox<ShopDb>>().HandleOnceAsync(db, group, received, () => Task.FromResult(db.Add(new Invoice(group)))));

    private sealed class EightDaysAgo : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(-8);
    }
}
