using System.Net;
using System.Net.Sockets;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class PerSpaceTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task Each_tenant_reads_and_changes_only_its_own_rows()
    {
        var app = await StartAsync<GuestDb>(_ => { });
        await using var db = app.NewContext<GuestDb>();
        foreach (var tenant in new[] { "t-a", "t-b" })
        {
            using var scope = SpaceScope.Enter(tenant);
            db.AddRange(new Guest(), new Order("same ID", tenant, 1));
            await db.SaveChangesAsync();
            Assert.Equal(tenant, (await db.Set<Guest>().SingleAsync()).Tenant);
            Assert.Equal(tenant, (await db.Set<Order>().SingleAsync()).Customer);
        }

        using var second = SpaceScope.Enter("t-b");
        Assert.Equal(1, await db.Set<Order>().ExecuteDeleteAsync());
        db.ChangeTracker.Clear();
        db.Remove(new Guest { Id = 1 });
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync());
    }

    [Fact]
    public async Task A_tenants_table_cannot_be_used_without_a_scope()
    {
        await using var db = (await StartAsync<GuestDb>(_ => { })).NewContext<GuestDb>();
        var query = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => db.Set<Guest>().CountAsync());
        Assert.Contains("needs a SpaceScope", query.Message);
        Assert.Contains("needs a SpaceScope", Assert.ThrowsAny<InvalidOperationException>(() => db.Add(new Guest())).Message);
    }

    [Fact]
    public async Task A_filter_that_would_keep_the_first_tenant_fails_the_start()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync<FrozenDb>(services => services.AddOutbox<FrozenDb>("t-*")));
        Assert.Contains("model.Entity<Guest>().PerSpace(", refusal.Message);
    }

    [Fact]
    public async Task A_filter_that_reads_the_scope_through_a_static_helper_fails_the_start()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync<HelperDb>(services => services.AddOutbox<HelperDb>("t-*")));
        Assert.Contains("model.Entity<Guest>().PerSpace(", refusal.Message);
    }

    [Fact]
    public async Task A_filter_may_read_the_scope_through_its_context()
    {
        var app = await StartAsync<ContextFilterDb>(services => services.AddOutbox<ContextFilterDb>("t-*"));
        await using var db = app.NewContext<ContextFilterDb>();
        foreach (var tenant in new[] { "t-a", "t-b" })
        {
            using var scope = SpaceScope.Enter(tenant);
            db.Add(new Guest { Tenant = tenant });
            await db.SaveChangesAsync();
            Assert.Equal(tenant, (await db.Set<Guest>().SingleAsync()).Tenant);
        }
    }

    [Fact]
    public async Task A_new_tenant_is_refused_until_the_deleted_tenants_rows_are_deleted()
    {
        var app = await StartWithSuccessorAsync("reused");
        await using var db = app.NewContext<GuestDb>();
        using var scope = SpaceScope.Enter("reused");
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => db.Set<Guest>().ToListAsync());
        Assert.Contains("an earlier tenant's rows remain in Guest", refusal.Message);
        Assert.Throws<InvalidOperationException>(() => db.Set<Guest>().Count());
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            db.Set<Guest>().ExecuteUpdateAsync(set => set.SetProperty(guest => guest.Tenant, "other")));
        db.Add(new Order("1", "new", 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());

        await using (await db.Database.BeginTransactionAsync())
        {
            await db.Set<Guest>().ExecuteDeleteAsync();
            Assert.Empty(await db.Set<Guest>().ToListAsync());
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => db.Set<Guest>().ToListAsync());
        Assert.Equal(1, await db.Set<Guest>().ExecuteDeleteAsync());
        await db.SaveChangesAsync();
        await using var later = app.NewContext<GuestDb>();
        Assert.Equal("new", (await later.Set<Order>().SingleAsync()).Customer);
    }

    [Fact]
    public async Task An_adoption_of_rows_holds_for_one_tenant()
    {
        var app = await StartWithSuccessorAsync("adopted");
        await using var db = app.NewContext<GuestDb>();
        using (SpaceScope.Enter("adopted"))
        {
            await db.AdoptSpaceRowsAsync(Cluster);
            await db.AdoptSpaceRowsAsync(Cluster);
            Assert.Equal(1, await db.Set<Guest>().CountAsync());
        }

        await Cluster.Spaces.DeleteAsync("adopted");
        await Cluster.Spaces.CreateAsync("adopted");
        using var third = SpaceScope.Enter("adopted");
        await Assert.ThrowsAsync<InvalidOperationException>(() => db.Set<Guest>().CountAsync());
    }

    [Fact]
    public async Task A_tenants_table_stays_usable_without_the_cluster()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var options = new ActorClusterClientOptions { Endpoints = $"{closed.LocalEndPoint}", RetryFor = TimeSpan.Zero };
        using var away = new ActorClusterClient(options);
        var app = await StartAsync<GuestDb>(services => services.AddSingleton<IActorCluster>(away).AddInbox<GuestDb>());
        await using var db = app.NewContext<GuestDb>();
        using var scope = SpaceScope.Enter("t-a");
        db.Add(new Guest());
        await db.SaveChangesAsync();
        Assert.Equal(1, await db.Set<Guest>().CountAsync());
    }

    /// <summary>No timer fires, so that a slow node is never taken for a missing one.</summary>
    private async Task<Instance> StartWithSuccessorAsync(string space)
    {
        var app = await StartAsync<GuestDb>(services => services.AddSingleton<TimeProvider>(new StoppedTime()).AddInbox<GuestDb>());
        await Cluster.Spaces.CreateAsync(space);
        using (SpaceScope.Enter(space))
        {
            await using var db = app.NewContext<GuestDb>();
            db.Add(new Guest());
            await db.SaveChangesAsync();
        }

        await Cluster.Spaces.DeleteAsync(space);
        await Cluster.Spaces.CreateAsync(space);
        return app;
    }

    private static string RequiredTenant() => SpaceScope.Current ?? throw new UnauthorizedAccessException();

    private sealed class Guest
    {
        public int Id { get; set; }

        public string? Tenant { get; set; }
    }

    private sealed class GuestDb(DbContextOptions<GuestDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddActorClusterTables().Entity<Guest>().PerSpace(nameof(Guest.Tenant));
            modelBuilder.Entity<Order>().PerSpace();
        }
    }

    private sealed class HelperDb(DbContextOptions<HelperDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().Entity<Guest>().HasQueryFilter(guest => guest.Tenant == RequiredTenant());
    }

    private sealed class ContextFilterDb(DbContextOptions<ContextFilterDb> options) : DbContext(options)
    {
        public string? Chosen { get; set; }

        public string Tenant => Chosen ?? RequiredTenant();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().Entity<Guest>()
            .HasQueryFilter(guest => guest.Tenant == Tenant && guest.Tenant != string.Empty);
    }

    private sealed class FrozenDb(DbContextOptions<FrozenDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().Entity<Guest>().HasQueryFilter(guest => guest.Tenant == SpaceScope.Current);
    }
}
