using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

[Long]
public sealed class ReplacedVolumesTests
{
    private const int Events = 20;

    [Fact]
    public async Task A_space_survives_if_each_volume_is_replaced_as_soon_as_the_node_before_is_ready()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: "actorcluster.repair.join-when-empty = on");
        await using var client = new ActorClusterClient(string.Join(',', cluster.Nodes.Select(node => node.Client)), ServedNode.Patience);
        await client.Spaces.CreateAsync("acme");
        var topics = client.InSpace("acme").Topics;
        for (var i = 0; i < Events; i++)
        {
            await topics.PublishAsync("orders", new NewEvent("", "", FilledCluster.Value(i)));
        }

        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            node.LoseFolder();
            node.Start();
            var failure = await Record.ExceptionAsync(() => Eventually.HoldsAsync("it is ready", () => IsReadyAsync(node.Http)));
            Assert.True(failure is null, $"{node.Name}: {failure?.Message}\n{cluster.Log}");
        }

        Assert.Equal(Events, await topics.ReadAsync("orders").CountAsync());
    }

    internal static async Task<bool> IsReadyAsync(string address)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var response = await http.GetAsync($"http://{address}/readyz");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // The node does not listen yet.
        }
    }
}
