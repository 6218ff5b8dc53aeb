using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Routing;
using ActorCluster.MultiNode.Tests.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

[Long]
public sealed class FollowedLeaderTests(SpaceCluster cluster) : IClassFixture<SpaceCluster>
{
    [Fact]
    public async Task Concurrent_callers_follow_each_change_of_the_leader()
    {
        using var client = ClientOf(cluster.Nodes);
        using var stop = new CancellationTokenSource();
        var callers = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!stop.IsCancellationRequested)
            {
                await client.Keys.GetAsync("k");
            }
        }));

        foreach (var node in cluster.Nodes.Skip(1))
        {
            await Eventually.HoldsAsync($"calls go to {node.Node.Name}", async () =>
            {
                // A busy machine can fail a move, or undo it by an election.
                await CommandLine.RunAsync("leader", "move", node.Node.Name.Name, "--endpoints", cluster.Endpoints);
                return ChosenBy(client.Calls) == node;
            });
        }

        await stop.CancelAsync();
        await callers;
    }

    [Fact]
    public async Task A_client_finds_the_leader_of_a_space_through_a_relay_and_follows_the_space_when_it_moves()
    {
        var outside = cluster.Without(await cluster.Client.Spaces.CreateAsync("a"));
        using var client = ClientOf(cluster.Nodes.OrderBy(node => node != outside));
        var first = await WhenAtLeaderAsync();

        await cluster.Client.Spaces.DrainAsync(first);
        await Eventually.HoldsAsync("the space has moved", async () => !(await cluster.FindAsync("a")).Nodes.Contains(first));

        await Eventually.HoldsAsync("the calls have moved", async () => await WhenAtLeaderAsync() != first);
        await cluster.Client.Spaces.CancelDrainAsync(first);

        Task<string> WhenAtLeaderAsync() => Eventually.GetAsync("calls go to the space's leader", async () =>
        {
            await client.InSpace("a").Keys.GetAsync("k");
            var chosen = ChosenBy(client.Calls.InSpace("a")).Node.Name.Name;
            return chosen == (await cluster.FindAsync("a")).Leader ? chosen : null;
        });
    }

    [Fact]
    public async Task A_node_names_itself_and_the_leader_only_if_it_is_asked()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var node = cluster.Nodes[0];
        using var plain = await http.GetAsync($"http://{node.Http}/v1/topics");
        http.DefaultRequestHeaders.Add(LeaderTracker.AskHeader, "true");
        using var probe = await http.GetAsync($"http://{node.Http}/livez");

        Assert.DoesNotContain(plain.Headers, header => header.Key is LeaderTracker.NodeHeader or LeaderTracker.LeaderHeader);
        Assert.Equal([$"{node.Node.Replica.View.ClusterId:x}/n1"], probe.Headers.GetValues(LeaderTracker.NodeHeader));
        Assert.False(probe.Headers.Contains(LeaderTracker.LeaderHeader));
    }

    /// <summary>Another spelling than the one that the node advertises.</summary>
    private static string EndpointOf(ServedNode node) => node.Client.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);

    private static ActorClusterClient ClientOf(IEnumerable<ServedNode> nodes) =>
        new(string.Join(',', nodes.Select(EndpointOf)), ServedNode.Patience);

    private ServedNode ChosenBy(ClusterCalls calls)
    {
        var endpoint = calls.NodeAt(calls.Cursor).Endpoint;
        return cluster.Nodes.Single(node => EndpointOf(node) == endpoint);
    }
}
