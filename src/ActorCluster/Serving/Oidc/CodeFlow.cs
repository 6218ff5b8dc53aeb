using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Settings;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActorCluster.Oidc;

/// <summary>Where a browser logs in, and the secrets that it keeps until it returns.</summary>
internal sealed record LoginStart(string Url, string State, string Verifier);

/// <summary>
/// The authorization code flow with PKCE (RFC 7636). The browser holds all state, so each step may reach another node. A node calls the
/// token endpoint, so the browser never sees the client secret, and the provider needs no CORS.
/// </summary>
internal sealed class CodeFlow(DashboardClient client, ProviderMetadata metadata, HttpClient http)
{
    /// <exception cref="ReadUnavailableException">The provider is down.</exception>
    public async Task<LoginStart> StartAsync(string redirectUri, CancellationToken cancellation)
    {
        // A fresh read, so that the user stays at the form for local users while the provider is down.
        var provider = await metadata.RefreshAsync(cancellation);
        var verifier = NewSecret();
        var request = new OpenIdConnectMessage { IssuerAddress = provider.AuthorizationEndpoint, EnableTelemetryParameters = false };
        foreach (var (name, value) in QueryHelpers.ParseQuery(client.Parameters))
        {
            request.SetParameter(name, value);
        }

        request.ClientId = client.Id;
        request.ResponseType = OpenIdConnectResponseType.Code;
        request.RedirectUri = redirectUri;
        request.Scope = client.Scope;
        request.State = NewSecret();
        request.SetParameter("code_challenge", Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier))));
        request.SetParameter("code_challenge_method", "S256");
        return new(request.CreateAuthenticationRequestUrl(), request.State, verifier);
    }

    /// <summary>Returns a response with an access token.</summary>
    /// <exception cref="AccessRefusedException">The provider refuses.</exception>
    /// <exception cref="ReadUnavailableException">The provider is down.</exception>
    public async Task<OpenIdConnectMessage> RedeemAsync(string code, string verifier, string redirectUri, CancellationToken cancellation)
    {
        var grant = new OpenIdConnectMessage { GrantType = OpenIdConnectGrantTypes.AuthorizationCode, Code = code };
        grant.RedirectUri = redirectUri;
        grant.SetParameter("code_verifier", verifier);
        return Issued(await RequestAsync(grant, cancellation), code);
    }

    /// <inheritdoc cref="RedeemAsync"/>
    public async Task<OpenIdConnectMessage> RenewAsync(string refreshToken, CancellationToken cancellation)
    {
        // Entra ID needs the scope. A provider that has granted only a part of it refuses the whole (RFC 6749, section 6).
        var response = await RequestAsync(GrantWith(client.Scope), cancellation);
        if (response.Error == "invalid_scope")
        {
            response = await RequestAsync(GrantWith(scope: null), cancellation);
        }

        return Issued(response, refreshToken);

        OpenIdConnectMessage GrantWith(string? scope) =>
            new() { GrantType = OpenIdConnectGrantTypes.RefreshToken, RefreshToken = refreshToken, Scope = scope };
    }

    private static string NewSecret() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));

    /// <summary>A refusal's reason goes to the audit trail, and some providers quote the code or the token that they refuse.</summary>
    private static OpenIdConnectMessage Issued(OpenIdConnectMessage response, string secret)
    {
        if (response.AccessToken is not null)
        {
            return response;
        }

        var reason = response.ErrorDescription is { } text && !text.Contains(secret, StringComparison.Ordinal) ? text : response.Error;
        throw AccessRefusedException.InvalidProviderToken($"was not issued: {reason}");
    }

    private async Task<OpenIdConnectMessage> RequestAsync(OpenIdConnectMessage grant, CancellationToken cancellation)
    {
        var provider = metadata.Current ?? await metadata.RefreshAsync(cancellation);
        grant.ClientId = client.Secret is null ? client.Id : null; // Okta refuses it beside Basic credentials.
        grant.Resource = QueryHelpers.ParseQuery(client.Parameters).GetValueOrDefault("resource"); // RFC 8707, section 2.2
        using var request = new HttpRequestMessage(HttpMethod.Post, provider.TokenEndpoint);
        request.Content = new FormUrlEncodedContent(grant.Parameters);
        if (client.Secret is { } secret)
        {
            var pair = $"{Uri.EscapeDataString(client.Id)}:{Uri.EscapeDataString(secret)}";
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes(pair)));
        }

        return await SendAsync(request, cancellation);
    }

    private async Task<OpenIdConnectMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            using var response = await http.SendAsync(request, cancellation);
            if ((int)response.StatusCode is 429 or >= 500)
            {
                response.EnsureSuccessStatusCode();
            }

            return new(await response.Content.ReadAsStringAsync(cancellation));
        }
        catch (Exception cause)
            when (cause is HttpRequestException or ArgumentException or JsonException or { InnerException: TimeoutException })
        {
            throw new ReadUnavailableException($"the identity provider does not respond properly: {cause.Message}");
        }
    }
}
