using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Shared;

/// <summary>Shared data over the command line and HTTP, while nodes are killed and lose their data.</summary>
public sealed class SharedDataSpec
{
    private const string Visits = "/v1/shared/counters/visits";
    private const string Flag = "/v1/shared/flags/open";

    [Fact, Long]
    public async Task NothingThatWasAcknowledgedIsLostWhenAllNodesAreKilledAtOnce()
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var enough = new SemaphoreSlim(0);
        var clients = cluster.Nodes.Select(node => CountAsync(node.Client, enough)).ToList();
        for (var i = 0; i < 100; i++)
        {
            await enough.WaitAsync();
        }

        await Task.WhenAll(cluster.Nodes.Select(LocalCluster.KillAsync));
        var counts = await Task.WhenAll(clients);

        await cluster.WhenServingAsync();
        var (acknowledged, tried) = (counts.Sum(), counts.Sum() + clients.Count);
        using var client = cluster.Client();
        var value = (await client.CallAsync(HttpMethod.Get, $"{Visits}?level=all", null, CancellationToken.None)).GetProperty("value").GetInt64();
        Assert.InRange(value, acknowledged, tried);
    }

    [Fact, Long]
    public async Task AMemberThatIsRepairedCountsOnAndNothingCountsTwice()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var (settings, data) = (cluster.Layout.SettingsFile, cluster.Layout.DataDirectory);
        foreach (var node in cluster.Nodes)
        {
            await ToolAsync(0, "shared", "counter", "increment", "visits", "5", "--level", "all", "--endpoints", node.Client);
        }

        await cluster.StopAndStartAsync("n1", "n3");
        Directory.Delete(Path.Combine(data, "n2"), recursive: true);
        await ToolAsync(0, "member", "repair", "n2", "--config", settings, "--data", data);
        await cluster.StopAndStartAsync();

        var repaired = cluster.Nodes.Single(node => node.Name == "n2").Client;
        await ToolAsync(0, "shared", "counter", "increment", "visits", "1", "--level", "all", "--endpoints", repaired);
        await ToolAsync(0, "shared", "counter", "decrement", "visits", "3", "--level", "all", "--endpoints", repaired);
        foreach (var node in cluster.Nodes)
        {
            var result = await ToolAsync(0, "shared", "counter", "get", "visits", "--endpoints", node.Client);
            Assert.Equal("13", result.Output.Trim());
        }
    }

    [Fact, Long]
    public async Task TheCommandLineWritesAndReadsAllKinds()
    {
        await using var cluster = await LocalCluster.StartAsync(restart: false);
        var (one, other) = (cluster.Nodes[0].Client, cluster.Nodes[1].Client);
        Assert.Equal("-2", await RunAsync(0, one, "counter", "decrement", "c", "2", "--level", "all"));
        Assert.Equal("true", await RunAsync(0, one, "flag", "enable", "f", "--level", "all"));
        Assert.Equal("a b\nc", await RunAsync(0, one, "set", "add", "s", "c", "a b", "--level", "all"));
        Assert.Equal("k\tv", await RunAsync(0, one, "map", "set", "m", "k", "v", "--level", "all"));
        Assert.Equal("-2", await RunAsync(0, other, "counter", "get", "c"));
        Assert.Equal("true", await RunAsync(0, other, "flag", "get", "f"));
        Assert.Equal("c", await RunAsync(0, other, "set", "remove", "s", "a b"));
        Assert.Equal("", await RunAsync(0, other, "map", "remove", "m", "k"));
        Assert.Contains("counter", await RunAsync(0, other, "list"));
        await RunAsync(2, one, "counter", "get", "no/name");
        Assert.Contains("an HTTP path cannot hold the names . and ..", (await ToolAsync(2, "shared", "counter", "increment", "..", "--endpoints", one)).Error);
        Assert.Contains("from 0 to 9007199254740991", (await ToolAsync(2, "shared", "counter", "increment", "c", "9223372036854775808", "--endpoints", one)).Error);
        await RunAsync(2, one, "counter", "increment", "c", "much");
        await RunAsync(2, one, "counter", "get", "c", "--within", "soon");

        await LocalCluster.KillAsync(cluster.Nodes[2]);
        var kept = await ToolAsync(
            1, "shared", "counter", "increment", "c", "--level", "all", "--within", "3s", "--endpoints", one, "--output", "json");
        Assert.Contains("do not repeat it", kept.Error);
        var proof = JsonDocument.Parse(kept.Output).RootElement.GetProperty("proof");
        Assert.Equal(("majority", 2, 3), (proof.GetProperty("reached").GetString(), proof.GetProperty("nodes").GetArrayLength(), proof.GetProperty("members").GetInt32()));
        var unread = await ToolAsync(1, "shared", "counter", "get", "c", "--level", "all", "--within", "300ms", "--endpoints", one);
        Assert.Contains("of 3 members answered in time", unread.Error);
    }

    [Fact]
    public async Task ABodyThatAsksForAnythingElseDoesNotEnableAFlag()
    {
        await using var node = await ServedNode.AloneAsync();
        using var client = new ClusterClient([node.Client]);
        var refused = await Assert.ThrowsAnyAsync<GrpcException>(() => client.CallAsync(HttpMethod.Post, Flag, """{"enabled": false}""", CancellationToken.None));
        Assert.Contains("a flag takes no body", refused.Message);
        Assert.False(ValueOf(await client.CallAsync(HttpMethod.Get, Flag, null, CancellationToken.None)));
        Assert.True(ValueOf(await client.CallAsync(HttpMethod.Post, Flag, "{}", CancellationToken.None)));

        static bool ValueOf(JsonElement answer) => answer.GetProperty("value").GetBoolean();
    }

    private static async Task<string> RunAsync(int exitCode, string endpoint, params string[] arguments) =>
        (await ToolAsync(exitCode, ["shared", .. arguments, "--endpoints", endpoint])).Output.Trim().ReplaceLineEndings("\n");

    /// <summary>Counts at one node until that dies.</summary>
    /// <returns>How many increments were acknowledged; one more was perhaps under way.</returns>
    private static async Task<int> CountAsync(string endpoint, SemaphoreSlim counted)
    {
        using var client = new ClusterClient([endpoint]);
        for (var acknowledged = 0; ; acknowledged++)
        {
            try
            {
                await client.CallAsync(HttpMethod.Post, Visits, """{"add": 1}""", CancellationToken.None);
                counted.Release();
            }
            catch (Exception e) when (e is GrpcException or HttpRequestException or IOException)
            {
                return acknowledged;
            }
        }
    }
}
