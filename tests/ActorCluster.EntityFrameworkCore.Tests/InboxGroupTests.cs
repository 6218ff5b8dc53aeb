using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Under which group the inbox records an event. An event without a group is recorded as in release 0.6.0.</summary>
public sealed class InboxGroupTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task An_object_from_the_outbox_reaches_the_handlers_of_its_class_in_two_groups()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>().AddInbox<ShopDb>()
            .AddConsumer<Billing>(Topic, "billing").AddConsumer<Billing>(Topic, "shipping"));
        await using var db = app.NewContext();
        app.Outbox.Publish(db, Topic, "ann", new Order("1", "ann", 42));
        await db.SaveChangesAsync();

        await Eventually.HoldsAsync("both groups have handled the event", async () => await db.Invoices.CountAsync() == 2);
        Assert.Equal(["billing Order ann 42", "shipping Order ann 42"], db.Invoices.Select(each => each.OrderId).ToList().Order());
    }

    [Fact]
    public async Task A_name_that_was_copied_from_another_group_hides_no_event_from_either_group()
    {
        await Cluster.Topics.UpdateGroupAsync(Topic, "billing", new());
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        Assert.True(await HandleAsBillingAsync(app, "billing", offset: 1));
        Assert.True(await HandleAsBillingAsync(app, "shipping", offset: 1));
        Assert.True(await HandleAsBillingAsync(app, "shipping", offset: 2));
        Assert.True(await HandleAsBillingAsync(app, "billing", offset: 2));

        Assert.False(await HandleAsBillingAsync(app, "billing", offset: 2));
        Assert.False(await HandleAsBillingAsync(app, "shipping", offset: 1));
        Assert.Contains("group 'shipping'", Assert.Single(Log.Lines));
    }

    [Fact]
    public async Task A_name_that_is_no_group_still_finds_the_records_of_release_0_6()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        Assert.True(await HandleAsBillingAsync(app, group: "", offset: 1));
        Assert.False(await HandleAsBillingAsync(app, "invoicing", offset: 1));

        Assert.True(await HandleAsBillingAsync(app, "invoicing", offset: 2));
        Assert.True(await HandleAsBillingAsync(app, "audit", offset: 2));
        Assert.False(await HandleAsBillingAsync(app, "audit", offset: 2));
    }

    [Fact]
    public async Task An_event_of_a_receive_loop_names_its_topic_and_group()
    {
        var app = await StartAsync(services => services.AddInbox<ShopDb>());
        var inbox = app.Get<Inbox<ShopDb>>();
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        await using var db = app.NewContext();
        foreach (var group in new[] { "billing", "shipping" })
        {
            var received = await Cluster.Topics.ReceiveAsync(Topic, group).FirstAsync();
            Assert.True(await inbox.HandleOnceAsync(db, received, () => Task.CompletedTask));
            Assert.False(await inbox.HandleOnceAsync(db, Topic, "copied", received, () => Task.CompletedTask));
        }
    }

    private Task<bool> HandleAsBillingAsync(Instance app, string group, long offset)
    {
        var received = new TopicEvent<int>(0) { Topic = Topic, Group = group, Offset = offset, At = DateTimeOffset.UnixEpoch };
        return app.UseAsync(db => app.Get<Inbox<ShopDb>>().HandleOnceAsync(db, "billing", received, () => Task.CompletedTask));
    }

    private sealed class Billing(ShopDb db, Inbox<ShopDb> inbox) : ITopicHandler<Order>
    {
        public Task HandleAsync(TopicEvent<Order> received, CancellationToken cancellationToken)
        {
            var invoice = new Invoice($"{received.Group} {received.Type} {received.Key} {received.Data.Total}");
            return inbox.HandleOnceAsync(db, received, () => Task.FromResult(db.Add(invoice)), cancellationToken);
        }
    }
}
