using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Access;
using ActorCluster.Oidc;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Oidc;

/// <summary>Malformed tokens and broken providers. A handler stands in for the network.</summary>
public sealed class ProviderTokensTests
{
    private const string Issuer = "https://login.invalid";
    private const string Addressed = $"'iss':'{Issuer}','aud':'cluster'";

    [Theory]
    [InlineData("{'alg':'HS256'}", $"{{{Addressed},'exp':9000000000}}")]
    [InlineData("{'alg':'RS256'}", $"{{{Addressed}}}")]
    [InlineData("{'alg':'RS256'}", $"{{{Addressed},'exp':'never'}}")]
    [InlineData("{'alg':'RS256'}", $"{{{Addressed},'exp':9000000000,'nbf':8000000000}}")]
    [InlineData("{'alg':'RS256'}", "{'iss':{},'aud':[1],'exp':1e99}")]
    [InlineData("{'alg':'RS256'}", $"{{'iss':'{Issuer}','token_use':'access','client_id':'\\ud800','exp':9000000000}}")]
    [InlineData("{'alg':7}", "[]")]
    [InlineData("no", "JSON")]
    public Task An_unusable_token_is_refused_without_the_provider(string header, string payload) =>
        Assert.ThrowsAsync<AccessRefusedException>(() => CheckAsync(header, payload, new(HttpStatusCode.BadGateway, "")));

    [Theory]
    [InlineData(HttpStatusCode.NotFound, "", "HTTP 404")]
    [InlineData(HttpStatusCode.OK, "<html>", Issuer)]
    [InlineData(HttpStatusCode.OK, "", Issuer)]
    [InlineData(HttpStatusCode.OK, $$"""{"issuer":"{{Issuer}}/"}""", "calls itself")]
    [InlineData(HttpStatusCode.OK, $$"""{"issuer":"{{Issuer}}"}""", "signing key")]
    public async Task A_broken_provider_makes_a_request_unavailable(HttpStatusCode status, string body, string cause)
    {
        var checking = CheckAsync("{'alg':'RS256'}", $"{{{Addressed},'exp':9000000000}}", new(status, body));
        Assert.Contains(cause, (await Assert.ThrowsAsync<ReadUnavailableException>(() => checking)).Message);
    }

    [Fact]
    public async Task A_wrong_signature_of_a_known_key_is_refused_while_the_provider_is_down()
    {
        var provider = new FixedResponse(HttpStatusCode.OK, MetadataWithKey("k"));
        using var http = new HttpClient(provider);
        var tokens = TokensOf(http);
        await tokens.Metadata.RefreshAsync(default);
        provider.Status = HttpStatusCode.BadGateway;

        var token = TokenOf("{'alg':'RS256','kid':'k'}", $"{{{Addressed},'exp':9000000000}}");
        await Assert.ThrowsAsync<AccessRefusedException>(tokens.CheckAsync(token, default).AsTask);
    }

    [Fact]
    public async Task A_refusal_does_not_repeat_a_refresh_token_that_the_provider_quotes()
    {
        const string refusal = """{"error":"invalid_grant","error_description":"Invalid refresh token: hunter2"}""";
        using var ofMetadata = new HttpClient(new FixedResponse(HttpStatusCode.OK, MetadataWithKey("k")));
        using var ofTokens = new HttpClient(new FixedResponse(HttpStatusCode.BadRequest, refusal));
        var flow = new CodeFlow(new("dashboard", null, "openid", null), TokensOf(ofMetadata).Metadata, ofTokens);

        var refused = await Assert.ThrowsAsync<AccessRefusedException>(() => flow.RenewAsync("hunter2", default));
        Assert.Equal("the access token was not issued: invalid_grant", refused.Reason);
    }

    /// <summary>Serves as the discovery document and as the set of keys.</summary>
    private static string MetadataWithKey(string id)
    {
        using var key = RSA.Create(2048);
        var modulus = Base64Url.EncodeToString(key.ExportParameters(includePrivateParameters: false).Modulus);
        return $$"""
            {"issuer":"{{Issuer}}","jwks_uri":"{{Issuer}}/keys","token_endpoint":"{{Issuer}}/token",
             "keys":[{"kty":"RSA","kid":"{{id}}","e":"AQAB","n":"{{modulus}}"}]}
            """;
    }

    private static async Task CheckAsync(string header, string payload, FixedResponse provider)
    {
        using var http = new HttpClient(provider);
        await TokensOf(http).CheckAsync(TokenOf(header, payload), default);
    }

    private static ProviderTokens TokensOf(HttpClient http) => new(
        new(Issuer, ["cluster"], "sub", [], TimeSpan.FromHours(1), null), new(Issuer, http, TimeProvider.System),
        new(Akka.Event.NoLogger.Instance, TimeProvider.System), TimeProvider.System);

    private static string TokenOf(string header, string payload) => $"{Encode(header)}.{Encode(payload)}.{Encode("signature")}";

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));

    private sealed class FixedResponse(HttpStatusCode status, string body) : HttpMessageHandler
    {
        public HttpStatusCode Status { get; set; } = status;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(Status) { Content = new StringContent(body) });
    }
}
