using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A space is deleted while the outbox has messages for it, and its name is used again.</summary>
public sealed class EarlierTenantTests(SharedNode node) : DatabaseTest(node)
{
    private readonly string _space = $"t-{Guid.NewGuid():N}";
    private readonly ActorClusterTestHost _host = node.Host;

    private TimeProvider NodeTime => ((ActorClusterClient)Cluster).Calls.Time;

    [Fact]
    public async Task A_deleted_tenants_messages_are_parked_until_an_operator_decides()
    {
        var shop = await OpenAsync();
        await SaveAsync(shop, Placed(1), Placed(2), Placed(3));
        await ReuseAsync();
        await SaveAsync(shop, Placed(4));

        await shop.Host.StartAsync();

        Assert.Equal([4], await DeliveredAsync(shop));
        var parked = await shop.Outbox.ListParkedAsync();
        Assert.All(parked, message => Assert.Contains($"earlier tenant of space '{message.Space}'", message.Error));
        using (SpaceScope.Enter(_space))
        {
            Assert.Empty(await shop.Outbox.ListParkedAsync());
            Assert.False(await shop.Outbox.AdoptAsync(parked[0].Id));
        }

        Assert.False(await shop.Outbox.RetryAsync(parked[0].Id));
        Assert.True(await shop.Outbox.AdoptAsync(parked[0].Id));
        Assert.True(await shop.Outbox.DiscardAsync(parked[1].Id));
        Assert.Equal(1, await shop.Outbox.DiscardSpaceAsync(_space));
        Assert.Equal([4, 1], await DeliveredAsync(shop));
    }

    [Theory]
    [Long]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task The_applications_clock_need_not_agree_with_the_clusters(int hoursAhead)
    {
        var shop = await OpenAsync(new ShiftedTime(NodeTime, TimeSpan.FromHours(hoursAhead)));
        await SaveAsync(shop, Placed(1));
        await Cluster.Spaces.DeleteAsync(_space);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await Cluster.Spaces.CreateAsync(_space);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await SaveAsync(shop, Placed(2));

        await shop.Host.StartAsync();

        Assert.Equal([2], await DeliveredAsync(shop));
        await shop.WaitForHealthAsync(HealthStatus.Degraded);
    }

    [Theory]
    [Long]
    [InlineData(true, new[] { 1, 2, 3 })]
    [InlineData(false, new[] { 3 })]
    public async Task Waiting_messages_and_those_of_late_work_reach_only_a_restore_of_their_own_tenant(bool isOwn, int[] expected)
    {
        var shop = await OpenAsync();
        var ofFirstTenant = await BackUpAsync();
        await ReuseAsync();
        await Cluster.InSpace(_space).Keys.PutAsync("k", "");
        var work = (await Cluster.InSpace(_space).Keys.GetAsync("k"))!.Origin.Value;
        var own = await BackUpAsync();
        await SaveAsync(shop, Placed(1));
        await Cluster.Spaces.DeleteAsync(_space);

        await Cluster.Spaces.RestoreAsync(_space, isOwn ? own : ofFirstTenant, new() { Paused = false });
        using (SpaceScope.Begin(work))
        {
            await SaveAsync(shop, Placed(2));
        }

        await SaveAsync(shop, Placed(3));
        await shop.Host.StartAsync();

        Assert.Equal(expected, await DeliveredAsync(shop));
        Assert.Equal(3 - expected.Length, (await shop.Outbox.ListParkedAsync()).Count);
    }

    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deleted_tenants_parked_message_is_hidden_from_the_next_and_does_not_hold_it_back(bool looksFirst)
    {
        var shop = await OpenAsync();
        await shop.Host.StartAsync();
        await SaveAsync(shop, new NewEvent("placed", "ann", new byte[2 << 20]) { IsBinary = true });
        Assert.Empty(await DeliveredAsync(shop));

        await ReuseAsync();

        using var scope = SpaceScope.Enter(_space);
        Assert.Empty(looksFirst ? await shop.Outbox.ListParkedAsync() : []);
        await SaveAsync(shop, Placed(2));
        await Eventually.HoldsAsync("the new tenant's event arrives", async () => await PublishedAsync() is [2]);
    }

    private async Task<Instance> OpenAsync(TimeProvider? time = null)
    {
        await Cluster.Spaces.CreateAsync(_space);
        return await BuildAsync(services => services.AddSingleton(time ?? NodeTime).AddOutbox<ShopDb>("t-*"));
    }

    private async Task ReuseAsync()
    {
        await Cluster.Spaces.DeleteAsync(_space);
        await Cluster.Spaces.CreateAsync(_space);
    }

    private async Task<Stream> BackUpAsync()
    {
        var file = new MemoryStream();
        await Cluster.InSpace(_space).Backups.SaveAsync(file);
        file.Position = 0;
        return file;
    }

    private async Task SaveAsync(Instance shop, params NewEvent[] events)
    {
        using var scope = SpaceScope.Enter(_space);
        await shop.SaveAsync(Topic, events);
    }

    private async Task<List<int>> DeliveredAsync(Instance shop)
    {
        using var scope = SpaceScope.Enter(_space);
        await shop.Outbox.FlushAsync();
        return await PublishedAsync();
    }

    private sealed class ShiftedTime(TimeProvider source, TimeSpan ahead) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => source.GetUtcNow() + ahead;
    }
}
