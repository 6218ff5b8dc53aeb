using ActorCluster.Breakers;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting.InProcess;

public sealed class OtherMembersTests
{
    [Fact]
    public async Task A_follower_moves_the_leadership_without_a_listener_or_a_login()
    {
        await using var cluster = await LocalCluster.StartAsync("auth.bcrypt-cost = 4");
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader);
        using var client = follower.CreateClient();
        await client.Auth.AddUserAsync("root", "pw");
        await client.Auth.GrantRoleAsync("root", "root");
        await client.Auth.EnableAsync();

        var term = await client.Members.MoveLeaderAsync(follower.Name.Name);
        Assert.Same(follower, await cluster.LeaderAsync());
        Assert.Equal(follower.Replica.Status().Term.Value, term);
    }

    [Fact]
    public async Task Only_the_own_application_reaches_the_breakers_of_all_members()
    {
        await using var cluster = await LocalCluster.StartAsync("requests.timeout = 3s");
        var own = cluster.Nodes[0];
        using var client = own.CreateClient();
        await client.Members.ListAsync();
        Assert.Equal(["n1", "n2", "n3"], (await client.Breakers.IsolateAsync("pay/out")).Select(each => each.Node).Order());
        Assert.All(cluster.Nodes, node => Assert.Equal(BreakerState.Isolated, node.Breakers.Status().Single().State));
        Assert.Equal(3, (await client.Breakers.ListAsync()).Breakers.Count(each => each.State == BreakerPosition.Isolated));
        Assert.Equal(ErrorCodes.NotFound, (await Assert.ThrowsAsync<ActorClusterException>(() => client.Breakers.ResetAsync("x"))).Code);

        await using var listener = await ClientListener.StartAsync(own);
        using var remote = ClusterCalls.Probing([own.Settings.Self.Client.ToString()]);
        var request = BreakersClient.Listing with { Headers = [(BreakersClient.MemberHeader, "n2")] };
        Assert.Equal("n1", (await remote.SendAsync(request, Repetition.Read, default)).GetProperty("node").GetString());

        await cluster.KillAsync(cluster.Nodes[2]);
        Assert.Contains("2 of 3", (await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Breakers.ResetAsync("pay/out"))).Message);
        Assert.All(cluster.Nodes, node => Assert.Equal(BreakerState.Closed, node.Breakers.Status().Single().State));
    }
}
