using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>One local file with the rows of several spaces.</summary>
public sealed class LocalTenantTests
{
    [Fact]
    public async Task A_ready_instance_has_the_rows_of_all_spaces_and_drops_only_those_of_a_deleted_one()
    {
        await using var node = await ActorClusterTestHost.StartAsync(_ => { });
        foreach (var (space, count) in new[] { ("club-a", 1500), ("club-b", 2) })
        {
            await node.Cluster.Spaces.CreateAsync(space);
            await new Members(null!, node.Cluster.InSpace(space), space).JoinAsync(count);
        }

        var instance = await node.StartServiceAsync(services => services.AddActorClusterService("club").AddLocalTables<ClubDb>("club-*"));
        var club = instance.Services;
        var health = club.GetRequiredService<HealthCheckService>();
        await Eventually.HoldsAsync("it is ready", async () => (await health.CheckHealthAsync()).Status != HealthStatus.Unhealthy);
        Assert.Equal(1502, await CountAsync());

        // The wildcard no longer serves a paused space, but its rows may be the last trace of lost writes.
        await node.Cluster.Spaces.PauseAsync("club-b");
        await node.Cluster.Spaces.DeleteAsync("club-a");
        await Eventually.HoldsAsync("only the other space has rows", async () => await CountAsync() <= 2);
        Assert.Equal(2, await CountAsync());

        await node.Cluster.Spaces.CreateAsync("club-a");
        await new Members(null!, node.Cluster.InSpace("club-a"), "club-a").JoinAsync(1);
        using var tenant = SpaceScope.Enter("club-a");
        await club.GetRequiredService<DbProjections<ClubDb>>().WaitAsync<Old>();
        Assert.Equal(3, await CountAsync());

        async Task<int> CountAsync()
        {
            using var scope = club.CreateScope();
            return await scope.ServiceProvider.GetRequiredService<ClubDb>().Set<Old>().IgnoreQueryFilters().CountAsync();
        }
    }

    private sealed class ClubDb(DbContextOptions<ClubDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Old>().PerSpace();
    }
}
