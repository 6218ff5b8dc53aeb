using System.Net;
using System.Net.WebSockets;
using System.Text;
using ActorCluster.MultiNode.Tests.Access;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

public sealed class GatewaySocketTests(GuardedNode guarded) : IClassFixture<GuardedNode>, IDisposable
{
    private readonly ClientWebSocket _socket = new() { Options = { Proxy = null, CollectHttpResponseDetails = true } };
    private readonly CancellationTokenSource _patience = new(ServedNode.Patience);
    private readonly string _root = guarded.Node.TokenOf("root");

    [Fact]
    public async Task A_watch_is_created_and_canceled_on_one_socket()
    {
        _socket.Options.AddSubProtocol("Bearer");
        _socket.Options.AddSubProtocol(_root);
        await ConnectAsync("watch");
        Assert.EndsWith("\"created\":true}}", await AskAsync("""{"create_request": {"key": "dw==", "watch_id": 7}}"""));
        using var put = await guarded.SendAsync("POST", $"{guarded.Http}/v3/kv/put", """{"key": "dw=="}""", ("token", _root));
        Assert.Contains("\"events\":[{\"kv\":{\"key\":\"dw==\"", await ReceiveAsync());
        Assert.EndsWith("\"canceled\":true}}", await AskAsync("""{"cancel_request": {"watch_id": 7}}"""));
        await _socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, _patience.Token);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, _socket.CloseStatus);
    }

    [Theory]
    [InlineData("kv/put", """{"key": "YQ=="}""", 0, """{"error":"etcdserver: user name is empty","code":3""")]
    [InlineData("maintenance/status", "{}", 0, "raftIndex")]
    [InlineData("watch", "hello", 0, "no WatchRequest in JSON")]
    [InlineData("watch", "{\"key\": \"", 2_300_000, "request is too large")]
    public async Task The_node_closes_the_socket_after_its_last_answer(string route, string request, int moreBytes, string part)
    {
        await ConnectAsync(route);
        Assert.Contains(part, await AskAsync(request + new string('A', moreBytes)));
        Assert.Empty(await ReceiveAsync());
        Assert.Equal(WebSocketState.CloseReceived, _socket.State);
    }

    [Fact]
    public async Task A_page_of_another_origin_gets_no_socket()
    {
        _socket.Options.SetRequestHeader("Origin", "https://other.example");
        await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync("kv/put"));
        Assert.Equal(HttpStatusCode.Forbidden, _socket.HttpStatusCode);
    }

    public void Dispose()
    {
        _socket.Dispose();
        _patience.Dispose();
    }

    private Task ConnectAsync(string route) =>
        _socket.ConnectAsync(new Uri($"ws://{guarded.Node.Settings.Self.Client}/v3/{route}"), _patience.Token);

    private async Task<string> AskAsync(string json)
    {
        await _socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, _patience.Token);
        return await ReceiveAsync();
    }

    private async Task<string> ReceiveAsync()
    {
        var bytes = new byte[4096];
        return Encoding.UTF8.GetString(bytes, 0, (await _socket.ReceiveAsync(bytes, _patience.Token)).Count);
    }
}
