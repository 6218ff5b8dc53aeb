using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Tests.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.EntityFrameworkCore;

public sealed class ShopPermissionsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-ef-");

    [Fact]
    [Long]
    public async Task The_permissions_in_the_manual_are_enough_and_a_forbidden_event_is_parked()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var endpoints = string.Join(',', cluster.Nodes.Select(node => node.Client));
        await AddShopUserAsync(endpoints, "+topics/orders", "+topics/actorcluster.outbox.", "actorcluster/projections/");

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        ShopDb.AddTo(builder.Services, $"Data Source={Path.Combine(_folder.FullName, "shop.db")}")
            .AddActorClusterClient($"Endpoints={endpoints};User=shop;Password=secret")
            .AddOutbox<ShopDb>()
            .AddDbProjection<ShopDb, SalesProjection>("sales", "orders");
        using var host = builder.Build();
        await using var db = host.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext();
        await db.Database.EnsureCreatedAsync();
        await host.StartAsync();

        var (outbox, placed) = (host.Services.GetRequiredService<Outbox<ShopDb>>(), NewEvent.Of("placed", "ann", new Order("1", "ann", 7)));
        outbox.Publish(db, "forbidden", placed);
        outbox.Publish(db, "orders", placed);
        await db.SaveChangesAsync();
        await outbox.FlushAsync();
        await host.Services.GetRequiredService<DbProjections<ShopDb>>().WaitAsync("sales");

        Assert.Equal(7, (await db.Sales.SingleAsync()).Total);
        Assert.Equal("forbidden", Assert.Single(await outbox.ListParkedAsync()).Target);
        await host.StopAsync();
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task AddShopUserAsync(string endpoints, params string[] prefixes)
    {
        using var client = new ActorClusterClient(endpoints);
        foreach (var name in new[] { "root", "shop" })
        {
            await client.Auth.AddUserAsync(name, "secret");
            await client.Auth.AddRoleAsync(name);
            await client.Auth.GrantRoleAsync(name, name);
        }

        foreach (var prefix in prefixes)
        {
            await client.Auth.GrantPermissionAsync("shop", RolePermission.ForPrefix(PermittedAccess.ReadWrite, prefix));
        }

        await client.Auth.EnableAsync();
    }
}
