using System.Net;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Hosting;
using ActorCluster.Hosting.Batching;
using ActorCluster.MultiNode.Tests.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Client.Batching.StreamedEndpoint;

namespace ActorCluster.MultiNode.Tests.Client.Batching;

/// <summary>Streams of calls to a real node.</summary>
public sealed class CallExchangeTests(GuardedNode guarded) : IClassFixture<GuardedNode>
{
    [Fact]
    public async Task Each_call_has_its_own_permission_and_audit_record()
    {
        var user = await guarded.Node.AddUserAsync(null, TestUsers.Permission("readwrite mine"));
        using var client = As(user);
        using var root = As("root");
        using var anonymous = new StreamedEndpoint(guarded.Client);

        var denied = PutAsync(client.Calls, "other");
        await PutAsync(client.Calls, "mine");

        Assert.Equal(ErrorCodes.PermissionDenied, await CodeOfAsync(denied));
        Assert.Equal(ErrorCodes.Unauthenticated, await CodeOfAsync(PutAsync(anonymous.Calls, "mine")));
        await Eventually.HoldsAsync("the denial is recorded", async () =>
        {
            var trail = $"{await root.Calls.SendAsync(new(HttpMethod.Get, $"/v1/audit?user={user}"), default)}";
            return trail.Contains("/etcdserverpb.KV/Put") && trail.Contains("127.0.0.1");
        });
    }

    [Fact]
    public async Task Large_and_small_responses_reach_their_own_callers_with_their_own_levels()
    {
        using var client = As("root");
        var large = string.Join(',', Enumerable.Range(0, 100_000));
        await Task.WhenAll(PutAsync(client.Calls, "large", large), PutAsync(client.Calls, "small", "s"));
        var local = new GrpcMetadata([.. ReadLevel.Local.Headers]);
        var usual = new GrpcMetadata();

        var values = await Task.WhenAll(
            GetAsync(client.Calls, "large", local), GetAsync(client.Calls, "small", usual), GetAsync(client.Calls, "large"));

        Assert.Equal(new[] { large, "s", large }, values);
        Assert.Equal(("local", "linearizable"), (local.Response["actorcluster-consistency"], usual.Response["actorcluster-consistency"]));
    }

    [Fact]
    public async Task A_burst_beyond_the_limits_of_a_stream_writes_each_key_once()
    {
        using var client = TestUsers.ClientOf(guarded.Client, "root");
        var before = await client.Keys.PutAsync("burst", "");

        var revisions = await Task.WhenAll(Enumerable.Range(0, 300).Select(i => client.Keys.PutAsync($"burst/{i}", new byte[8000])));

        Assert.Equal(Enumerable.Range(1, 300).Select(i => before + i), revisions.Order());
    }

    [Fact]
    public async Task A_token_that_ends_while_its_stream_is_open_is_replaced()
    {
        var user = await guarded.Node.AddUserAsync(null, TestUsers.Permission("readwrite k"));
        var token = guarded.Node.TokenOf(user);
        using var client = new StreamedEndpoint(guarded.Client, Credentials.OfTokens(null, _ => Task.FromResult(token)));
        using var own = guarded.Node.CreateClient();
        Task BurstAsync() => Task.WhenAll(Enumerable.Range(0, 40).Select(_ => PutAsync(client.Automatic, "k")));
        await BurstAsync();

        token = guarded.Node.TokenOf("root");
        await own.Auth.DeleteUserAsync(user);
        await BurstAsync();

        Assert.Equal(80, (await own.Keys.GetAsync("k"))!.Version);
    }

    [Fact]
    public async Task A_stream_carries_a_call_of_the_JSON_gateway()
    {
        using var client = As("root");

        await client.Calls.SendAsync(new(HttpMethod.Post, "/v3/kv/put", """{"key":"Zw==","value":"dg=="}"""u8.ToArray()), default);

        Assert.Equal("v", await GetAsync(client.Calls, "g"));
    }

    [Theory]
    [InlineData("v1/topics")]
    [InlineData("/v1/topics/%2E%2E")]
    [InlineData("/v1/topics/%00")]
    public async Task A_malformed_path_is_refused(string path)
    {
        using var client = As("root");

        var failure = await Assert.ThrowsAsync<CallFailedException>(() => client.Calls.SendAsync(new(HttpMethod.Get, path), default));

        Assert.Equal((ErrorCodes.Invalid, true), (failure.Code, failure.IsBare));
    }

    [Theory]
    [InlineData(1, CallProtocol.MaxCallBytes, "has more than")]
    [InlineData(CallProtocol.MaxStreamCalls + 1, 1, "a stream takes")]
    public async Task A_stream_that_exceeds_a_limit_ends_with_the_reason(int calls, int pathLength, string reason)
    {
        using var http = new HttpClient(GrpcClient.HandlerOf(null));
        var requests = Enumerable.Range(1, calls).Select(id => new CallRequest { Id = (uint)id, Path = new('x', pathLength) });

        using var response = await http.SendAsync(new(HttpMethod.Post, guarded.Client + CallProtocol.Method)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([.. requests.SelectMany(GrpcClient.Frame)])
            {
                Headers = { ContentType = new("application/grpc") },
            },
        });

        Assert.Contains(reason, response.TrailingHeaders.GetValues("grpc-message").Single());
    }

    [Fact]
    [Long]
    public async Task A_client_certificate_names_the_user_of_each_call()
    {
        using var authority = new TestAuthority();
        authority.Issue("n1");
        await using var node = await ServedNode.AloneAsync(
            $"actorcluster.tls.clients {{ {authority.Hocon}, client-certificates = required }}");
        await node.Node.AddUserAsync("shop", TestUsers.Permission("readwrite mine"));
        await node.Node.EnableAuthAsync();
        using var client = new StreamedEndpoint(node.Client, new(Credentials.TlsOf(authority.Issue("shop"))));

        await PutAsync(client.Calls, "mine");

        Assert.Equal(ErrorCodes.PermissionDenied, await CodeOfAsync(PutAsync(client.Calls, "other")));
    }

    [Fact]
    public async Task A_server_that_stops_asks_for_the_end_of_a_stream_and_serves_the_calls_that_still_arrive()
    {
        using var stopping = new CancellationTokenSource();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        await using var server = builder.Build();
        server.Run(context => new CallExchange(context, guarded.Node.Pipeline, new(guarded.Node.Served, stopping.Token)).ServeAsync());
        await server.StartAsync();
        using var http = new HttpMessageInvoker(GrpcClient.HandlerOf(null));
        var body = new DuplexContent();
        using var request = new HttpRequestMessage(HttpMethod.Post, server.Urls.Single())
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = body,
        };
        using var response = await http.SendAsync(request, default);
        var reader = new MessageReader<CallResponse>(await response.Content.ReadAsStreamAsync(), CallResponse.Parser, 1000);

        await stopping.CancelAsync();
        Assert.Equal(ResponseKind.Closing, (await reader.ReadAsync())!.Kind);
        await body.WriteAsync([new() { Id = 1, HttpMethod = "GET", Path = "/livez" }]);
        body.Complete();

        Assert.Equal(200, (await reader.ReadAsync())!.HttpStatus);
        Assert.Null(await reader.ReadAsync());
    }

    private static async Task<string> CodeOfAsync(Task call) => (await Assert.ThrowsAsync<CallFailedException>(() => call)).Code;

    private StreamedEndpoint As(string user) => new(guarded.Client, new(null, user, TestUsers.Password));
}
