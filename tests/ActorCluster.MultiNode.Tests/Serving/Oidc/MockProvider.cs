using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Server.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

/// <summary>A provider on loopback that signs any claims. A code or a refresh token selects a real provider's rule.</summary>
public sealed class MockProvider : IAsyncLifetime
{
    /// <summary>The readable name of the person who logs in, whose subject is "u-17".</summary>
    public const string Person = "zoë@example.com";

    private readonly RSA _key = RSA.Create(2048);
    private WebApplication _server = null!;

    public string Issuer { get; } = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";

    public string NodeSettings => $$"""
        actorcluster.auth.oidc {
          issuer = "{{Issuer}}"
          audience = cluster
          mappings.ops { claim = scope, value = ops, roles = [root] }
          dashboard { client-id = page, client-secret = made-up, scope = "openid offline_access ops" }
        }

        """;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(Issuer);
        builder.Services.AddRoutingCore();
        _server = builder.Build();
        var modulus = Base64Url.EncodeToString(_key.ExportParameters(includePrivateParameters: false).Modulus);
        _server.MapGet("/.well-known/openid-configuration", () => new
        {
            issuer = Issuer,
            jwks_uri = $"{Issuer}/keys",
            token_endpoint = $"{Issuer}/token",
            authorization_endpoint = $"{Issuer}/authorize",
        });
        _server.MapGet("/keys", () => new { keys = new[] { new { kty = "RSA", kid = "k", e = "AQAB", n = modulus } } });
        _server.MapGet("/authorize", (HttpRequest request) =>
            Results.Redirect($"{request.Query["redirect_uri"]}?code=okta&state={request.Query["state"]}"));
        _server.MapPost("/token", IssueAsync);
        await _server.StartAsync();
    }

    /// <param name="claims">JSON with single quotes. It gets the issuer and an expiry unless it has them.</param>
    public string Sign(string claims)
    {
        var payload = JsonNode.Parse(claims.Replace('\'', '"'))!;
        payload["iss"] ??= Issuer;
        payload["exp"] ??= DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds();
        var text = $"{Encode("""{"alg":"RS256","kid":"k"}""")}.{Encode(payload.ToJsonString())}";
        var signature = _key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{text}.{Base64Url.EncodeToString(signature)}";
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _key.Dispose();
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private async Task<IResult> IssueAsync(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        var hasBasic = request.Headers.Authorization.Count > 0;
        var error = $"{form["code"]}{form["refresh_token"]}" switch
        {
            _ when !hasBasic && !form.ContainsKey("client_id") => "invalid_client",
            "okta" when hasBasic && form.ContainsKey("client_id") => "invalid_request",
            "entra" when !form.ContainsKey("scope") => "invalid_request",
            "partly-granted" when $"{form["scope"]}".Contains("offline_access") => "invalid_scope",
            _ => null,
        };
        return error is null
            ? Results.Json(new { access_token = Sign($"{{'aud':'cluster','sub':'u-17','email':'{Person}','scope':'ops'}}") })
            : Results.BadRequest(new { error });
    }
}
