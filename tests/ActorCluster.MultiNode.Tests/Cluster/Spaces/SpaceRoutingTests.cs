using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Requests reach their space through any node. The tests share the space "shop".</summary>
public sealed class SpaceRoutingTests(SpaceCluster cluster) : IClassFixture<SpaceCluster>
{
    [Fact]
    public async Task Each_node_serves_a_space_apart_from_the_default_one()
    {
        await cluster.Client.Spaces.CreateAsync("shop");
        await cluster.Client.Keys.PutAsync("k", "default");
        foreach (var node in cluster.Nodes)
        {
            using var remote = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = node.Client, Space = "shop" });
            using var own = node.Node.CreateClient();
            await remote.Keys.PutAsync("k", node.Client);
            Assert.Equal(node.Client, $"{(await own.InSpace("shop").Keys.GetAsync("k"))?.Value}");
            Assert.Equal("default", $"{(await remote.InSpace("default").Keys.GetAsync("k"))?.Value}");
            Assert.Equal(4, (await remote.Members.ListAsync()).Count);
        }
    }

    [Fact]
    public async Task Streams_and_large_bodies_pass_a_node_that_does_not_hold_the_space()
    {
        using var client = await RelayedAsync();
        var value = new byte[1 << 20];
        new Random(1).NextBytes(value);
        var revision = await client.Keys.PutAsync("large", value);
        await using var lease = await client.Leases.GrantAsync(TimeSpan.FromSeconds(30));
        await client.Topics.PublishAsync("relayed", NewEvent.Of("type", "key", 1));

        var change = await client.Keys.WatchAsync("large", new() { From = revision }).FirstAsync();
        var received = await client.Topics.ReceiveAsync("relayed", "g").FirstAsync();
        var tooLarge = await Assert.ThrowsAsync<ActorClusterException>(() => client.Keys.PutAsync("large", new byte[2 << 20]));

        Assert.True(change.Current!.Value.Span.SequenceEqual(value));
        Assert.Equal("key", received.Key);
        Assert.Equal(ErrorCodes.TooLarge, tooLarge.Code);
    }

    [Fact]
    public async Task The_json_gateway_and_a_task_hub_select_a_space()
    {
        using var client = await RelayedAsync();
        var node = cluster.Without(await cluster.FindAsync("shop"));
        using var channel = GrpcChannel.ForAddress($"http://{node.Client}");
        var hub = new P.TaskHubSidecarService.TaskHubSidecarServiceClient(channel);
        var get = new P.GetInstanceRequest { InstanceId = "i" };

        var (status, _) = await SendAsync(node, "/v3/kv/put", "shop", new { key = "Zw==", value = "dg==" });
        await hub.StartInstanceAsync(new() { InstanceId = "i", Name = "w" }, new Metadata { { "taskhub", "Shop" } });
        var both = await Assert.ThrowsAsync<RpcException>(
            () => hub.GetInstanceAsync(get, new Metadata { { "taskhub", "shop" }, { SpaceHeader.Name, "default" } }).ResponseAsync);

        Assert.Equal((HttpStatusCode.OK, "v"), (status, $"{(await client.Keys.GetAsync("g"))?.Value}"));
        Assert.True((await hub.GetInstanceAsync(get, new Metadata { { SpaceHeader.Name, "shop" } })).Exists);
        Assert.False((await hub.GetInstanceAsync(get, new Metadata { { "taskhub", "other" } })).Exists);
        Assert.Contains("'default' and 'shop'", both.Status.Detail);
    }

    [Fact]
    public async Task The_task_hub_of_a_deleted_space_is_refused_until_it_is_created_again()
    {
        using var client = new ActorClusterClient(cluster.Nodes[0].Client, ServedNode.Patience);
        using var channel = GrpcChannel.ForAddress($"http://{cluster.Nodes[0].Client}");
        var hub = new P.TaskHubSidecarService.TaskHubSidecarServiceClient(channel);
        var (start, name) = (new P.CreateInstanceRequest { InstanceId = "late", Name = "w" }, new Metadata { { "taskhub", "gone" } });
        await client.Spaces.CreateAsync("gone");
        await client.Spaces.DeleteAsync("gone");
        await client.Spaces.ListAsync();

        var refused = await Assert.ThrowsAsync<RpcException>(() => hub.StartInstanceAsync(start, name).ResponseAsync);
        await client.Spaces.CreateAsync("gone");
        await hub.StartInstanceAsync(start, name);

        Assert.Contains("there is no space 'gone'", refused.Status.Detail);
        Assert.False((await hub.GetInstanceAsync(new() { InstanceId = "late" })).Exists);
    }

    [Theory]
    [InlineData("/v1/commit", "nowhere", "there is no space 'nowhere'")]
    [InlineData("/v1/commit", "shop, default", "cannot span spaces 'shop' and 'default'")]
    [InlineData("/v1/commit", "Shop", "lower-case")]
    [InlineData("/v1/shared/counters/c", "shop", "belong to the whole cluster")]
    [InlineData("/v3/auth/role/grant", "shop", "+spaces/shop/")]
    public async Task A_request_that_cannot_be_meant_is_refused_as_invalid(string path, string space, string cause)
    {
        await cluster.Client.Spaces.CreateAsync("shop");
        var (status, body) = await SendAsync(cluster.Nodes[0], path, space, new { });
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(cause, body.GetProperty("error").GetString());
    }

    [Fact]
    public async Task A_saga_waits_for_an_event_that_is_forwarded_from_another_space()
    {
        using var shop = await RelayedAsync();
        await cluster.Client.Topics.PublishAsync("payments", NewEvent.Of("paid", "before", 0));
        await shop.Spaces.AddForwardAsync(new("default", "payments", "paid"));
        Assert.Single(await cluster.Client.Topics.ListGroupsAsync("payments"));
        var steps = new[] { new { name = "paid", @event = new { topic = "paid", type = "paid", key = "order" } } };
        var start = new { id = "s", definition = new { name = "d", steps } };
        var (status, body) = await SendAsync(cluster.Nodes[0], "/v1/sagas", "shop", start);
        Assert.True((int)status < 300, $"{body}");

        await cluster.Client.Topics.PublishAsync("payments", NewEvent.Of("paid", "order", 1));

        Assert.Equal(SagaStatus.Completed, (await shop.Sagas.WaitForEndAsync("s").WaitAsync(ServedNode.Patience)).Status);
        Assert.Equal(["order"], await shop.Topics.ReadAsync("paid").Select(each => each.Key).ToListAsync());
        await Eventually.HoldsAsync("the source sees the progress", async () =>
            await cluster.Client.Topics.GetGroupAsync("payments", "forward:shop:paid") is { Lag: 0 });
        Assert.True(await shop.Spaces.DeleteForwardAsync(new("default", "payments", "paid")));
        Assert.Empty(await cluster.Client.Topics.ListGroupsAsync("payments"));
    }

    [Fact]
    public async Task A_member_that_holds_a_space_is_not_removed()
    {
        var space = await cluster.Client.Spaces.CreateAsync("shop");
        var refused = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Client.Members.RemoveAsync(space.Nodes[0]));
        Assert.Contains($"member drain {space.Nodes[0]}", refused.Message);
    }

    [Fact]
    public async Task The_metrics_show_a_space_at_the_nodes_that_hold_it()
    {
        var space = await cluster.Client.Spaces.CreateAsync("shop");
        await cluster.Client.InSpace("shop").Keys.GetAsync("k"); // A space that was never used sleeps at once.
        using var http = new HttpClient();
        var (inside, outside) = ($"http://{cluster.With(space).Http}/metrics", $"http://{cluster.Without(space).Http}/metrics");

        await Eventually.HoldsAsync("the replica knows a leader", async () =>
            (await http.GetStringAsync(inside)).Split('\n').Any(line =>
                line.StartsWith("actorcluster_space_has_leader{", StringComparison.Ordinal) && line.EndsWith("space=\"shop\"} 1")));
        Assert.DoesNotContain("space=\"shop\"", await http.GetStringAsync(outside));
    }

    private static async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(ServedNode node, string path, string space, object body)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add(SpaceHeader.Name, space);
        using var response = await http.PostAsJsonAsync($"http://{node.Http}{path}", body);
        return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>());
    }

    private async Task<ActorClusterClient> RelayedAsync() => new(new ActorClusterClientOptions
    {
        Endpoints = cluster.Without(await cluster.Client.Spaces.CreateAsync("shop")).Client,
        Space = "shop",
    });
}
