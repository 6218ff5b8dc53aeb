using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Tenants with a space each, and one database.</summary>
public sealed class TenantSpaceTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly string[] Tenants = ["t-a", "t-b"];

    [Fact]
    public async Task One_save_reaches_each_space_in_order_although_another_space_is_missing()
    {
        await CreateSpacesAsync();
        var shop = await StartAsync(services => services.AddOutbox<ShopDb>("t-*"));
        string[] spaces = ["t-gone", .. Tenants];
        await shop.UseAsync(db =>
        {
            for (var number = 0; number < 300; number++)
            {
                using var scope = SpaceScope.Enter(spaces[number % 3]);
                shop.Outbox.Publish(db, Topic, Placed(number));
            }

            return db.SaveChangesAsync();
        });

        foreach (var tenant in Tenants)
        {
            using var scope = SpaceScope.Enter(tenant);
            await shop.Outbox.FlushAsync();
            Assert.Equal(Enumerable.Range(0, 300).Where(number => spaces[number % 3] == tenant), await PublishedAsync());
        }

        Assert.Empty(await PublishedAsync());
        await Log.WaitForAsync("there is no space 't-gone'");
        Assert.Contains("t-gone", (await shop.HealthAsync()).Description);
        await Assert.ThrowsAsync<InvalidOperationException>(() => shop.Outbox.DiscardSpaceAsync("t-a"));
        Assert.Equal(100, await shop.Outbox.DiscardSpaceAsync("t-gone"));
        await shop.WaitForHealthAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_message_never_goes_to_another_space_than_its_own()
    {
        var plain = await BuildAsync(services => services.AddOutbox<ShopDb>());
        var ofTenants = await BuildAsync(services => services.AddOutbox<ShopDb>("t-*"));
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => ofTenants.SaveAsync(Topic, Placed(1)));
        using (SpaceScope.Enter("t-a"))
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => plain.SaveAsync(Topic, Placed(2)));
            await ofTenants.SaveAsync(Topic, Placed(3));
        }

        await plain.Host.StartAsync();

        await Log.WaitForAsync("a message is for space 't-a'");
        Assert.Empty(await PublishedAsync());
    }

    [Fact]
    public async Task A_tenant_sees_only_its_own_parked_messages()
    {
        await CreateSpacesAsync();
        var shop = await StartAsync(services => services.AddOutbox<ShopDb>("t-*"));
        using (SpaceScope.Enter("t-a"))
        {
            await shop.SaveAsync("not a topic", Placed(1));
            await shop.Outbox.FlushAsync();
        }

        var parked = Assert.Single(await shop.Outbox.ListParkedAsync());
        Assert.Equal(("t-a", "not a topic"), (parked.Space, parked.Target));
        using var other = SpaceScope.Enter("t-b");
        Assert.Empty(await shop.Outbox.ListParkedAsync());
        Assert.False(await shop.Outbox.DiscardAsync(parked.Id));
    }

    [Fact]
    public async Task The_inbox_tells_equal_events_of_two_spaces_apart()
    {
        var shop = await BuildAsync(services => services.AddInbox<ShopDb>());
        List<bool> handled = [];
        foreach (var space in new[] { "t-a", "t-b", null, "t-a", "default" })
        {
            var received = new TopicEvent<int>(1) { Space = space, Topic = Topic, Group = "g" };
            handled.Add(await shop.UseAsync(db => shop.Get<Inbox<ShopDb>>().HandleOnceAsync(db, received, () => Task.CompletedTask)));
        }

        Assert.Equal([true, true, true, false, false], handled);
    }

    [Fact]
    [Long]
    public async Task A_projection_has_a_position_and_a_rebuild_for_each_space()
    {
        await CreateSpacesAsync();
        var shop = await StartAsync(services => services.AddDbProjection<ShopDb, InvoicesBySpace>("invoices", Topic, "t-*"));
        foreach (var tenant in new[] { "t-a", "t-b", "t-a" })
        {
            using var scope = SpaceScope.Enter(tenant);
            await Cluster.Topics.PublishAsync(Topic, Placed(1));
            await shop.Projections.WaitAsync("invoices");
        }

        using (SpaceScope.Enter("t-a"))
        {
            await shop.Projections.RebuildAsync("invoices");
            await shop.Projections.WaitAsync("invoices");
        }

        var rows = await shop.UseAsync(db => db.Invoices.OrderBy(row => row.Id).Select(row => row.OrderId).ToListAsync());
        Assert.Equal(["t-b", "t-a", "t-a"], rows);
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => shop.Projections.GetPositionAsync("invoices"));
    }

    [Fact]
    public async Task A_projection_of_several_spaces_neither_adds_nor_deletes_rows_that_they_would_share()
    {
        await CreateSpacesAsync();
        var shop = await StartAsync(services => services.AddDbProjection<ShopDb, MixedOrders>("mixed", Topic, "t-*"));
        await shop.UseAsync(async db =>
        {
            db.Add(new Order("kept", "t-b", 1));
            return await db.SaveChangesAsync();
        });
        using var scope = SpaceScope.Enter("t-a");

        var deleting = await Assert.ThrowsAnyAsync<Exception>(() => shop.Projections.RebuildAsync("mixed"));
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        var adding = await Assert.ThrowsAnyAsync<Exception>(() => shop.Projections.WaitAsync("mixed"));

        Assert.All([deleting, adding], refusal => Assert.Contains("model.Entity<Order>().PerSpace()", $"{refusal}"));
        Assert.Equal("kept", (await shop.UseAsync(db => db.Orders.SingleAsync())).Id);
    }

    [Fact]
    public async Task A_projection_of_several_spaces_does_not_remove_a_shared_row_that_it_has_loaded()
    {
        await CreateSpacesAsync();
        var shop = await StartAsync(services => services.AddDbProjection<ShopDb, RemovedOrders>("removed", Topic, "t-*"));
        await shop.UseAsync(async db =>
        {
            db.Add(new Order("kept", "t-b", 1));
            return await db.SaveChangesAsync();
        });
        using var scope = SpaceScope.Enter("t-a");

        await Cluster.Topics.PublishAsync(Topic, Placed(1));

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => shop.Projections.WaitAsync("removed"));
        Assert.Contains("model.Entity<Order>().PerSpace()", $"{refusal}");
        Assert.Equal("kept", (await shop.UseAsync(db => db.Orders.SingleAsync())).Id);
    }

    private Task CreateSpacesAsync() => Task.WhenAll(Tenants.Select(tenant => Cluster.Spaces.CreateAsync(tenant)));

    private sealed class MixedOrders : IDbProjection<ShopDb>
    {
        public Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken) =>
            db.Orders.AddAsync(new("mixed", SpaceScope.Current!, 1), cancellationToken).AsTask();

        public Task ResetAsync(ShopDb db, CancellationToken cancellationToken) => db.Orders.ExecuteDeleteAsync(cancellationToken);
    }

    private sealed class RemovedOrders : IDbProjection<ShopDb>
    {
        public async Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken) =>
            db.RemoveRange(await db.Orders.ToListAsync(cancellationToken));

        public Task ResetAsync(ShopDb db, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class InvoicesBySpace : IDbProjection<ShopDb>
    {
        public Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken) =>
            db.Invoices.AddAsync(new(SpaceScope.Current!), cancellationToken).AsTask();

        public Task ResetAsync(ShopDb db, CancellationToken cancellationToken) =>
            db.Invoices.Where(row => row.OrderId == SpaceScope.Current).ExecuteDeleteAsync(cancellationToken);
    }
}
