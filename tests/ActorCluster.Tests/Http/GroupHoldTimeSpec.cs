using System.Text.Json;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Http;

public sealed class GroupHoldTimeSpec
{
    [Fact]
    public async Task A_group_has_the_hold_time_of_the_node_unless_it_names_one()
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

        async Task<long> HoldMsAsync(string options)
        {
            var group = $"{topic}/groups/{Guid.NewGuid():N}";
            using var configured = (await http.PutAsync(group, new StringContent(options))).EnsureSuccessStatusCode();
            using var received = await http.PostAsync($"{group}/receive", new StringContent("""{"member": "m"}"""));
            return JsonElement.Parse(await received.Content.ReadAsStringAsync()).GetProperty("redeliverAfterMs").GetInt64();
        }
    }
}
