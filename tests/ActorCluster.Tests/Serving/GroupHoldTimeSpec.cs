using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Http;

public sealed class GroupHoldTimeSpec
{
    [Fact]
    public async Task Another_option_does_not_cost_a_group_the_hold_time_of_the_node()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "events.redeliver-after = 5m");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var topic = $"http://{cluster.Nodes[0].Settings.Self.Http}/v1/topics/t";
        using var published = await http.PostAsync($"{topic}/events", new StringContent("1"));

        Assert.Equal(300_000, await HoldMsAsync("{}"));
        Assert.Equal(300_000, await HoldMsAsync("""{"maxAttempts": 3}"""));
        Assert.Equal(300_000, await HoldMsAsync("""{"maxAttempts": 3, "redeliverAfterMs": null}"""));
        Assert.Equal(30_000, await HoldMsAsync("""{"maxAttempts": 3, "redeliverAfterMs": 30000}"""));

        // The group without options has stored nothing, so it follows a later change of the setting.
        var stored = await cluster.Nodes[0].Topics.ListGroupsAsync("t");
        Assert.Equal(30_000, Assert.Single(stored, group => group.Options.MaxAttempts != 3).Options.RedeliverAfterMs);

        async Task<long> HoldMsAsync(string options)
        {
            var group = $"{topic}/groups/{Guid.NewGuid():N}";
            using var configured = (await http.PutAsync(group, new StringContent(options))).EnsureSuccessStatusCode();
            using var received = await http.PostAsync($"{group}/receive", new StringContent("""{"member": "m"}"""));
            return JsonElement.Parse(await received.Content.ReadAsStringAsync()).GetProperty("redeliverAfterMs").GetInt64();
        }
    }

    [Fact]
    public async Task Extending_without_a_time_uses_the_hold_time_of_the_node()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "events.redeliver-after = 1s");
        var calls = cluster.Nodes[0].Topics.Calls;
        await cluster.Nodes[0].Topics.PublishAsync("t", [new NewEvent("type", "key", "1"u8.ToArray())]);
        var received = await calls.ReceiveAsync(new ReceiveEvents("t", "g", "m", 1) { RedeliverAfterMs = 600_000 }, TimeSpan.Zero, default);

        await calls.ChangeAsync(new SettleEvents("t", "g", "m", received.Generation, Settlement.Extend, [1]), default);

        var latest = DateTimeOffset.UtcNow.AddSeconds(1).ToUnixTimeMilliseconds();
        var due = await calls.AskAsync<ReceiveDue>(new ReceiveDueQuery("t", "g", "m"), Consistency.Linearizable, default);
        Assert.InRange(due.AtUnixMs, 0, latest);
    }
}
