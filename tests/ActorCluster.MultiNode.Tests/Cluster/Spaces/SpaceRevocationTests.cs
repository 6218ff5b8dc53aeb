using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Five nodes, so that the default space keeps its majority when a space loses its own.</summary>
[Long]
public sealed class SpaceRevocationTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 5 };

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_revocation_that_most_nodes_of_a_space_miss_is_stored_and_reported()
    {
        var space = await _cluster.Client.Spaces.CreateAsync("a");
        var holders = _cluster.Nodes.Where(node => space.Nodes.Contains(node.Node.Name.Name)).ToList();
        using var own = _cluster.Without(space).Node.CreateClient(ServedNode.Patience);
        foreach (var user in new[] { "root", "ann", "bob" })
        {
            await own.Auth.AddUserAsync(user, "secret");
        }

        await own.Auth.AddRoleAsync("team");
        await own.Auth.EnableAsync();
        await holders[0].StopAsync();
        await own.Auth.DeleteUserAsync("ann");
        await holders[1].StopAsync();
        await own.Keys.GetAsync("k");

        var reported = await Assert.ThrowsAsync<ActorClusterException>(() => own.Auth.DeleteUserAsync("bob"));
        await own.Auth.GrantPermissionAsync("team", RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+spaces/a/"));
        var narrowed = await Assert.ThrowsAsync<ActorClusterException>(
            () => own.Auth.GrantPermissionAsync("team", RolePermission.ForPrefix(PermittedAccess.Read, "+spaces/a/")));

        Assert.Contains("space 'a' keeps the earlier permissions", narrowed.Message);
        Assert.Contains("space 'a' keeps the earlier permissions", reported.Message);
        Assert.Equal(["root"], await own.Auth.ListUsersAsync());
    }
}
