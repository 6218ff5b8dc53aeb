using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Oidc;
using ActorCluster.Settings;
using Xunit;
using static ActorCluster.MultiNode.Tests.Access.TestUsers;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>The doors of one node that are closed without a setting.</summary>
public sealed class ClosedNodeTests : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    [Theory]
    [InlineData("actorcluster.listen-host = \"0.0.0.0\"")]
    [InlineData("actorcluster.members.n1.remoting = \"n1.invalid:4053\"")]
    public async Task A_node_that_other_machines_can_reach_does_not_start_without_a_peers_certificate(string setting)
    {
        await using var node = new ServedNode("n1", $"{ServedNode.Member("n1")}\n{setting}");

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => node.StartAsync());

        Assert.Contains("actorcluster init", refusal.Message);
        Assert.Contains("insecure = on", refusal.Message);
    }

    [Fact]
    public async Task A_node_on_the_loopback_without_logins_serves_only_its_own_names()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.auth.allowed-hosts = [proxy.example]");

        foreach (var host in new[] { "localhost:1", "127.0.0.1", "[::1]:8081", "10.1.2.3", "Proxy.example:80", "shop.localhost" })
        {
            Assert.Equal((host, HttpStatusCode.OK), (host, await StatusAsync(node, "/v1/topics", host: host)));
        }

        foreach (var host in new[] { "other.example", "localhost.example", "127.0.0.1.example", "notlocalhost" })
        {
            Assert.Equal((host, HttpStatusCode.Forbidden), (host, await StatusAsync(node, "/v1/topics", host: host)));
        }

        await node.Node.EnableAuthAsync();
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "/v1/topics", node.Node.TokenOf("root"), "other.example"));
    }

    [Fact]
    public async Task Single_sign_on_requires_logins_without_auth_enable()
    {
        await using var provider = new IdentityProvider();
        await using var node = await ServedNode.AloneAsync(provider.NodeSettings);
        await using var own = node.Node.CreateClient();

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "/v1/topics"));
        Assert.Contains("single sign-on", (await Assert.ThrowsAnyAsync<ActorClusterException>(() => own.Auth.DisableAsync())).Message);
    }

    [Theory]
    [InlineData("off")]
    [InlineData("on")]
    public async Task A_logout_revokes_only_its_own_token_also_after_a_restart(string hold)
    {
        await using var node = await ServedNode.AloneAsync($"actorcluster.hold-log-format = {hold}\nactorcluster.snapshot.entries = 1");
        await node.Node.EnableAuthAsync();
        var first = node.Node.TokenOf("root");
        var second = node.Node.TokenOf("root");

        Assert.True(await LogOutAsync(node, first));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "/v1/topics", first));

        var logout = node.Node.Replica.Status().Applied;
        await Eventually.HoldsAsync("a snapshot has the logout", async () =>
        {
            await node.Node.AddUserAsync(name: null);
            return node.Node.Replica.Status().Snapshot.Value >= logout.Value;
        });
        await node.StopAsync();
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "/v1/topics", first));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "/v1/topics", second));
    }

    [Fact]
    public async Task One_permission_shows_the_metrics_and_the_warnings()
    {
        await using var node = await ServedNode.AloneAsync();
        await node.Node.EnableAuthAsync();
        await using var own = node.Node.CreateClient();
        await own.Breakers.IsolateAsync("bank");
        await node.Node.AddUserAsync("monitor", Permission("read +metrics"));
        await node.Node.AddUserAsync("ann", Permission("readwrite +topics/*"));

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "/metrics"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(node, "/metrics", node.Node.TokenOf("ann")));
        foreach (var path in new[] { "/metrics", "/status", "/ui/api/overview", "/v1/breakers" })
        {
            Assert.Contains("bank", await TextAsync("monitor", path));
            Assert.DoesNotContain("bank", await TextAsync("ann", path));
        }

        async Task<string> TextAsync(string user, string path)
        {
            using var response = await SendAsync(HttpMethod.Get, node, path, node.Node.TokenOf(user));
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_service_that_owns_no_name_is_shown_only_with_its_own_permission()
    {
        await using var node = await ServedNode.AloneAsync();
        var body = JsonNode.Parse("""
            {"stage": "running", "build": "1", "release": "0.11.0", "defaults": "0.11", "silenceTimeoutMs": 30000, "parts": []}
            """);
        using var reported = await _http.PutAsJsonAsync($"http://{node.Http}/v1/services/payroll/instances/first", body);
        reported.EnsureSuccessStatusCode();
        await node.Node.EnableAuthAsync();
        await node.Node.AddUserAsync("pay", Permission("read +services/payroll"));
        await node.Node.AddUserAsync("ann", Permission("readwrite +topics/*"));

        await Eventually.HoldsAsync("its user sees it", async () => (await ServicesOfAsync("pay")).Contains("payroll"));
        Assert.DoesNotContain("payroll", await ServicesOfAsync("ann"));

        async Task<string> ServicesOfAsync(string user)
        {
            using var response = await SendAsync(HttpMethod.Get, node, "/v1/services", node.Node.TokenOf(user));
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<bool> LogOutAsync(ServedNode node, string token)
    {
        using var response = await SendAsync(HttpMethod.Post, node, "/v1/logout", token);
        return (bool)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["isRevoked"]!;
    }

    private async Task<HttpStatusCode> StatusAsync(ServedNode node, string path, string? token = null, string? host = null)
    {
        using var response = await SendAsync(HttpMethod.Get, node, path, token, host);
        return response.StatusCode;
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, ServedNode node, string path, string? token, string? host = null)
    {
        using var request = new HttpRequestMessage(method, $"http://{node.Http}{path}");
        request.Headers.Host = host;
        request.Headers.Authorization = token is null ? null : new("Bearer", token);
        return await _http.SendAsync(request);
    }
}
