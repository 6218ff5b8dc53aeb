using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

/// <summary>Searches that involve several nodes.</summary>
[Long]
public sealed class ClusterSearchTests : IAsyncLifetime
{
    private static readonly NewEvent Order = new("placed", "order-1050", "{}");

    private readonly SpaceCluster _cluster = new();

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_search_and_a_tail_find_each_event_once_although_the_leader_stops()
    {
        await _cluster.Client.Topics.PublishAsync("t", [.. Enumerable.Repeat(Order, 600)]);
        var leaderFirst = _cluster.Nodes.OrderBy(each => each.Node.Replica.View.Member.Leader != each.Node.Name).ToList();
        await using var client = new ActorClusterClient(string.Join(',', leaderFirst.Select(each => each.Client)), ServedNode.Patience);
        await using var search = client.Topics.SearchAsync("t", new() { Text = "1050" }).GetAsyncEnumerator();
        Assert.True(await search.MoveNextAsync());
        var start = await client.Topics.SearchAsync("t", new() { Follow = true }).FirstAsync();
        var tail = client.Topics.SearchAsync("t", new() { Follow = true, Cursor = start.Cursor })
            .SelectMany(page => page.Events).Select(each => each.Offset).Take(2).ToListAsync().AsTask();

        await leaderFirst[0].StopAsync();
        List<FoundEvent> found = [.. search.Current.Events];
        while (await search.MoveNextAsync())
        {
            found.AddRange(search.Current.Events);
        }

        await client.Topics.PublishAsync("t", [Order, Order]);
        Assert.Equal(Enumerable.Range(1, 600), found.Select(each => (int)each.Offset));
        Assert.Equal([601, 602], await tail.WaitAsync(ServedNode.Patience));
    }

    [Fact]
    public async Task A_spread_topic_names_its_space_which_any_node_can_search()
    {
        var outside = _cluster.Without(await _cluster.Client.Spaces.CreateAsync("a"));
        await using var client = new ActorClusterClient(outside.Client, ServedNode.Patience);
        await client.Spaces.SpreadTopicAsync("t", 2, ["a"]);
        await client.InSpace("a").Topics.PublishAsync("t", Order);

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(async () => await client.Topics.SearchAsync("t", new()).FirstAsync());
        Assert.Contains("spread over the spaces a", refusal.Message);
        Assert.Single((await client.InSpace("a").Topics.SearchAsync("t", new() { Text = "1050" }).SingleAsync()).Events);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{outside.Http}") };
        foreach (var route in new[] { "/ui/api/find?among=events&q=1050", "/v1/topics/t/events/1/timeline" })
        {
            http.DefaultRequestHeaders.Add("actorcluster-space", "a");
            await Eventually.HoldsAsync($"{route} has the order", async () => (await BodyAsync(route)).Contains("order-1050"));
            http.DefaultRequestHeaders.Clear();
            Assert.Contains("spread over the spaces a", await BodyAsync(route));
        }

        async Task<string> BodyAsync(string route)
        {
            using var response = await http.GetAsync(route);
            return await response.Content.ReadAsStringAsync();
        }
    }
}
