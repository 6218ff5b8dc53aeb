using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

/// <summary>npm's oidc-provider on loopback, as provider.js sets it up.</summary>
internal sealed class IdentityProvider : IAsyncDisposable
{
    public const int ShortSeconds = 5;

    private readonly int _port = FreePorts.Take(1)[0];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });
    private ChildProgram? _program;

    public string Issuer => $"http://127.0.0.1:{_port}";

    public string NodeSettings => $$"""
        actorcluster.auth.oidc {
          issuer = "{{Issuer}}"
          audience = cluster
          mappings.sellers { claim = groups, value = sellers, roles = [shop] }
          mappings.tenants { claim = tenant, value = "*", roles = ["+space-admin/{value}"], default-space = "{value}" }
          dashboard { client-id = dashboard, client-secret = "a+b c", scope = "openid api" }
          dashboard.parameters = "resource=urn:cluster:{{ShortSeconds}}"
        }
        """;

    /// <summary>Starts the provider with a new signing key.</summary>
    public async Task StartAsync(string redirectUri = "http://127.0.0.1/unused")
    {
        await StopAsync();
        _program = new(ForeignProgram.Command("node", ScriptPath(), $"{_port}", redirectUri));
        await _program.WhenPrintedAsync("listening");
    }

    public async Task StopAsync()
    {
        await (_program?.DisposeAsync() ?? default);
        _program = null;
    }

    public async Task<string> TokenAsync(string service, int seconds = 600, string audience = "cluster")
    {
        using var form = new FormUrlEncodedContent(new Dictionary<string, string>
        {
            ["grant_type"] = "client_credentials",
            ["client_id"] = service,
            ["client_secret"] = "secret",
            ["resource"] = $"urn:{audience}:{seconds}",
        });
        using var response = await _http.PostAsync($"{Issuer}/token", form);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonElement.Parse(body).GetProperty("access_token").GetString()!;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await StopAsync();
    }

    private static string ScriptPath([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "provider.js");
}
