using System.Text.Json;
using ActorCluster.Client.Wire;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Breakers;

/// <summary>Circuit breakers as an operator moves them.</summary>
public sealed class BreakersSpec
{
    [Fact]
    public async Task AnIsolatedBreakerHoldsSagasUpAtEveryNodeUntilItIsReset()
    {
        await using var cluster = await LocalCluster.StartAsync("actorcluster.breakers.default.reset-after = 100ms", restart: false);
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        var isolated = await ToolAsync(0, "breaker", "isolate", "bank/eu", "--endpoints", all);
        Assert.All(cluster.Nodes, node => Assert.Matches($@"{node.Name} +bank/eu +isolated", isolated.Output));

        var action = $$"""{ "method": "GET", "url": "http://{{cluster.Nodes[0].Http}}/livez", "breaker": "bank/eu" }""";
        var file = Path.Combine(cluster.Layout.DataDirectory, "pay.json");
        await File.WriteAllTextAsync(file, $$"""{ "name": "pay", "steps": [{ "name": "pay", "action": {{action}} }] }""");
        var saga = (await ToolAsync(0, "saga", "start", file, "--endpoints", all)).Output.Trim();
        await Eventually.HoldsAsync("the saga's call is refused", async () => (await ListAsync()).Sum(breaker => breaker.GetProperty("refused").GetInt32()) > 1);
        Assert.Contains("running", (await ToolAsync(0, "saga", "show", saga, "--endpoints", all)).Output);
        await Eventually.HoldsAsync("all nodes warn", async () => (await ToolAsync(null, "status", "--endpoints", all)).Output
            .Contains("n1, n2, n3 warn: the breaker of bank/eu is isolated", StringComparison.Ordinal));

        await ToolAsync(0, "breaker", "reset", "bank/eu", "--endpoints", all);
        await Eventually.HoldsAsync("the saga goes on", async () => (await ToolAsync(0, "saga", "show", saga, "--endpoints", all)).Output.Contains("completed", StringComparison.Ordinal));
        Assert.All(await ListAsync(), breaker => Assert.Equal("closed", breaker.GetProperty("state").GetString()));

        Assert.Contains("has no breaker 'bank'", (await ToolAsync(1, "breaker", "reset", "bank", "--endpoints", all)).Error);
        await ToolAsync(2, "breaker", "isolate", "..", "--endpoints", all);
        await LocalCluster.KillAsync(cluster.Nodes[2]);
        var partly = await ToolAsync(1, "breaker", "isolate", "bank/eu", "--endpoints", all);
        Assert.Contains(Endpoints.HostAndPort(cluster.Nodes[2].Client), partly.Error);
        Assert.Matches(@"n1 +bank/eu +isolated", partly.Output);

        async Task<IReadOnlyList<JsonElement>> ListAsync()
        {
            var list = await ToolAsync(0, "breaker", "list", "--output", "json", "--endpoints", all);
            return [.. JsonDocument.Parse(list.Output).RootElement.GetProperty("nodes").EnumerateArray().SelectMany(node => node.GetProperty("breakers").EnumerateArray())];
        }
    }
}
