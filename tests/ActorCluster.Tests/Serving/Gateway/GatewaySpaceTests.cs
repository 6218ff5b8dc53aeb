using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using ActorCluster.Core.Spaces;
using Xunit;
using static ActorCluster.Tests.Duties.RouteNode;

namespace ActorCluster.Tests.Gateway;

public sealed class GatewaySpaceTests
{
    [Fact]
    [Long]
    public async Task A_browsers_WebSocket_reaches_the_default_space_of_its_token()
    {
        await using var served = await StartAsync();
        var role = SpaceRoles.DefaultSpacePrefix + Named;
        await served.RequireAsync("/etcdserverpb.Auth/RoleAdd", $"{{name:'{role}'}}");
        await served.RequireAsync("/etcdserverpb.Auth/UserGrantRole", $"{{user:'ann',role:'{role}'}}");
        await served.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", "{name:'ann',perm:{permType:'WRITE',key:<k>}}");
        var login = JsonElement.Parse(await served.RequireAsync("POST /ui/api/login", "{user:'ann',password:'pw'}"));

        using var socket = new ClientWebSocket { Options = { Proxy = null } };
        socket.Options.AddSubProtocol("Bearer");
        socket.Options.AddSubProtocol(login.GetProperty("token").GetString()!);
        await socket.ConnectAsync(new($"ws://{served.ReplicaOf(null).Settings.Self.Client}/v3/kv/put"), default);
        await socket.SendAsync("""{"key":"aw=="}"""u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        var response = new byte[1024];
        var received = await socket.ReceiveAsync(response.AsMemory(), default);

        Assert.Contains("revision", Encoding.UTF8.GetString(response, 0, received.Count));
        Assert.DoesNotContain("kvs", await served.RequireAsync("/etcdserverpb.KV/Range", "{key:<k>}"));
        Assert.Contains("kvs", await served.RequireAsync("/etcdserverpb.KV/Range", "{key:<k>}", Named));
    }
}
