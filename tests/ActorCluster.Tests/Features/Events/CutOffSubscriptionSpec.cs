using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class CutOffSubscriptionSpec
{
    private const string Second = """{"offset":2,"at":"2030-01-31T12:00:00Z","type":"","key":"","data":2}""";

    [Fact, Long]
    public async Task A_subscription_leaves_a_node_that_has_lost_the_majority()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1"), new("n2")], "");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        await using var other = await ScriptedNode.StartAsync(
            context => ScriptedNode.Subscription($"{cluster.Nodes[0].Replica.View.ClusterId:x16}", 2)(context));
        await using var client = new ActorClusterClient($"{cluster.Nodes[0].Settings.Self.Client},{other.Address}");
        await cluster.Nodes[0].Topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray())])]);
        using var patience = new CancellationTokenSource(LocalCluster.Patience);
        await using var events = client.Topics.SubscribeAsync("t", 1, patience.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await cluster.KillAsync(cluster.Nodes[1]);
        Assert.True(await events.MoveNextAsync());
        Assert.Contains("\"fromOffset\": \"2\"", Assert.Single(other.Calls));

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var fetched = await http.PostAsync(
            $"http://{cluster.Nodes[0].Settings.Self.Http}/v1/topics/idle/groups/g/fetch", new StringContent("""{"member": "m"}"""));
        Assert.EndsWith("\"noLeader\":true}", await fetched.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_subscription_that_was_sent_away_comes_back_before_it_gives_up()
    {
        await using var cut = await ScriptedNode.StartAsync(ScriptedNode.Subscription("a"), ScriptedNode.Subscription("a", 2));
        await using var lost = await ScriptedNode.StartAsync(ScriptedNode.Lose);
        await using var client = new ActorClusterClient($"{cut.Address},{lost.Address}", retryFor: TimeSpan.Zero);
        Assert.Equal(2, (await client.Topics.SubscribeAsync("t").FirstAsync()).Offset);
    }

    [Fact]
    public async Task An_exclusive_member_leaves_a_node_that_knows_no_leader()
    {
        await using var cut = await ScriptedNode.StartAsync(
            ScriptedNode.Json(200, """{"events": [], "busyWith": null, "noLeader": true}"""), ScriptedNode.Json(400, ""));
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.Json(200, $$"""{"events": [{{Second}}], "busyWith": null}"""));
        await using var client = new ActorClusterClient($"{cut.Address},{well.Address}");
        Assert.Equal(2, (await client.Topics.ConsumeAsync("t", "g").FirstAsync()).Offset);
        Assert.Contains(cut.Calls, call => call.Contains("/fetch", StringComparison.Ordinal));
    }
}
