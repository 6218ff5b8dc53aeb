using System.Net;
using System.Net.Http.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Hosting.InProcess;
using ActorCluster.MultiNode.Tests.Client.Batching;
using ActorCluster.Routing;
using ActorCluster.Serving;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>A node's one pipeline serves its spaces' replicas too.</summary>
public sealed class SpacePipelineTests(SpaceCluster cluster) : IClassFixture<SpaceCluster>
{
    [Theory]
    [InlineData("held")]
    [InlineData("relayed")]
    public async Task Routes_under_an_applications_path_reach_a_named_space(string topic)
    {
        await cluster.Client.Spaces.CreateAsync("mapped");
        var space = await cluster.FindAsync("mapped");
        var node = topic == "held" ? cluster.With(space) : cluster.Without(space);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var web = builder.Build();
        node.Node.Pipeline.MapUnder(web.MapGroup("/api/{tenant}"), "/cluster", (context, next) => next(context));
        await web.StartAsync();
        using var http = new HttpClient { DefaultRequestHeaders = { { SpaceHeader.Name, "mapped" } } };
        var url = $"{web.Urls.Single()}/api/acme/cluster/v1/topics/{topic}";
        await Eventually.HoldsAsync(
            "the node knows the space", async () => (await http.GetAsync(url)).StatusCode == HttpStatusCode.NotFound);

        using var created = await http.PutAsJsonAsync(url, new { });
        using var inSpace = await http.GetAsync(url);
        http.DefaultRequestHeaders.Clear();
        using var inDefault = await http.GetAsync(url);

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.NotFound), (inSpace.StatusCode, inDefault.StatusCode));
    }

    [Theory]
    [InlineData("held")]
    [InlineData("relayed")]
    public async Task Calls_on_one_stream_reach_their_own_spaces_and_incarnations(string key)
    {
        await cluster.Client.Spaces.CreateAsync("mapped");
        var space = await cluster.FindAsync("mapped");
        var node = key == "held" ? cluster.With(space) : cluster.Without(space);
        using var own = node.Node.CreateClient(ServedNode.Patience);
        var large = new string('v', 100_000);
        await own.InSpace("mapped").Keys.PutAsync(key, large);
        using var client = new StreamedEndpoint(node.Client);
        var binding = new SpaceBinding("mapped");
        Task<string?> GetAsync(NodeCalls calls) => StreamedEndpoint.GetAsync(calls, key);

        var values = await Task.WhenAll(GetAsync(client.Calls.InSpace("mapped", null, binding)), GetAsync(client.Calls));
        var outdated = client.Calls.InSpace("mapped", binding.Incarnation! with { TenantSinceUnixMs = 1 }, null);

        Assert.Equal(new[] { large, null }, values);
        Assert.True((await Assert.ThrowsAsync<CallFailedException>(() => GetAsync(outdated))).IsSpaceReplaced);
    }

    [Theory]
    [InlineData("held")]
    [InlineData("relayed")]
    public async Task An_ID_keeps_its_encoded_slash_in_a_request_and_in_a_batched_call(string way)
    {
        await cluster.Client.Spaces.CreateAsync("mapped");
        var space = await cluster.FindAsync("mapped");
        var node = way == "held" ? cluster.With(space) : cluster.Without(space);
        using var own = node.Node.CreateClient(ServedNode.Patience);
        await own.InSpace("mapped").Keys.GetAsync("the node knows the space");
        using var http = new HttpClient { BaseAddress = Endpoints.ToUri(node.Client) };
        http.DefaultRequestHeaders.Add(SpaceHeader.Name, "mapped");
        using var streamed = new StreamedEndpoint(node.Client);
        var calls = streamed.Calls.InSpace("mapped", null, null);

        foreach (var id in new[] { $"{way}%2F1", $"{way}/1" })
        {
            var path = $"/v1/workflows/{Uri.EscapeDataString(id)}";
            using var started = await http.PostAsJsonAsync($"{path}/start-or-signal", new { name = "flow", @event = "go" });
            started.EnsureSuccessStatusCode();

            Assert.Equal(id, (await calls.SendAsync(new(HttpMethod.Get, path), default)).GetProperty("id").GetString());
        }
    }

    [Fact]
    public async Task A_stream_ends_as_unavailable_when_its_spaces_replica_stops()
    {
        await cluster.Client.Spaces.CreateAsync("brief");
        var node = cluster.With(await cluster.FindAsync("brief")).Node;
        using var own = node.CreateClient(ServedNode.Patience);
        await own.InSpace("brief").Keys.PutAsync("k", "v");
        Replica? Running() => node.Replica.Node.Replicas.SingleOrDefault(replica => replica.Scope.Space == "brief");
        await Eventually.HoldsAsync("the replica runs", () => Task.FromResult(Running() is not null));
        using var watch = new HttpRequestMessage(HttpMethod.Post, "http://node/v3/watch");
        var output = new ResponsePipe();
        var call = new InProcessCall(new InProcessRequest(watch, """{"create_request": {"key": "aw=="}}"""u8.ToArray(), 1000), output);

        // Not through the router, which would abort the request a second after the stop.
        var answering = node.Pipeline.AnswerAsync(call.Context, new RequestTarget(Running()!.Served, CancellationToken.None));
        using var response = await output.Response;
        await cluster.Client.Spaces.DeleteAsync("brief");
        await answering;
        await call.CompleteAsync();

        Assert.Contains("\"grpc_code\":14", await response!.Content.ReadAsStringAsync());
    }
}
