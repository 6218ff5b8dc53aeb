using System.Buffers.Text;
using System.Net;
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

    private static async Task CheckAsync(string header, string payload, FixedResponse provider)
    {
        using var http = new HttpClient(provider);
        var time = TimeProvider.System;
        var tokens = new ProviderTokens(new(Issuer, ["cluster"], "sub", [], TimeSpan.FromHours(1), null), new(Issuer, http, time), time);
        await tokens.CheckAsync($"{Encode(header)}.{Encode(payload)}.{Encode("signature")}", default);
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));

    private sealed class FixedResponse(HttpStatusCode status, string body) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });
    }
}
