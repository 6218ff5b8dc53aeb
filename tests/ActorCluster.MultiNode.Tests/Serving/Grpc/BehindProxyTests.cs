using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>What a proxy that speaks HTTP/1.1 to a node is told.</summary>
public sealed class BehindProxyTests
{
    [Fact]
    public async Task A_watch_in_JSON_is_not_to_be_buffered_and_gRPC_needs_HTTP2()
    {
        await using var node = await ServedNode.AloneAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
        using var create = new HttpRequestMessage(HttpMethod.Post, $"http://{node.Client}/v3/watch")
        {
            Content = new StringContent("""{"create_request":{"key":"YQ=="}}"""),
        };
        using var watch = await http.SendAsync(create, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(["no"], watch.Headers.GetValues("X-Accel-Buffering"));

        using var put = new ByteArrayContent([0, 0, 0, 0, 3, 0x0A, 1, (byte)'a']) { Headers = { { "content-type", "application/grpc" } } };
        using var refused = await http.PostAsync($"http://{node.Client}/etcdserverpb.KV/Put", put);
        Assert.Contains("grpc_pass", Assert.Single(refused.Headers.GetValues("grpc-message")));
    }
}
