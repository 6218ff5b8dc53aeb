using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Xunit;
using static ActorCluster.MultiNode.Tests.Harness.MemberCommands;

namespace ActorCluster.MultiNode.Tests.Breakers;

public sealed class BreakerAlertTests
{
    [FactNeeding("prometheus")]
    public async Task The_alert_names_the_open_breaker_and_its_last_error()
    {
        await using var cluster = await LocalCluster.StartAsync(
            "actorcluster.breakers.default { max-failures = 1, reset-after = 1h }", restart: false);
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        var port = FreePorts.Take(1)[0];
        var action = $$"""{ "method": "GET", "url": "http://127.0.0.1:{{port}}/", "breaker": "bank" }""";
        var file = Path.Combine(cluster.Layout.DataDirectory, "pay.json");
        await File.WriteAllTextAsync(file, $$"""{ "name": "pay", "steps": [{ "name": "pay", "action": {{action}} }] }""");
        await ToolAsync(0, "saga", "start", file, "--endpoints", all);

        using var client = new ActorClusterClient(all);
        var open = await Eventually.GetAsync("the breaker is open", async () =>
            (await client.Breakers.ListAsync()).Breakers.FirstOrDefault(breaker => breaker.Reason is not null));
        await using var prometheus = Prometheus.ScrapingEachSecond($"{cluster.Nodes.Single(node => $"{node.Name}" == open.Node).Http}");
        await prometheus.WhenReadyAsync();

        var summary = await prometheus.WhenPendingAsync("ServiceDown");
        Assert.Equal($"The breaker of bank lets no call through. Its last error: {open.Reason}", summary);
    }
}
