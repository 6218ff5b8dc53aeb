using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Settings;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using static ActorCluster.Access.AccessRefusedException;

namespace ActorCluster.Oidc;

/// <summary>Checks the access tokens of the OpenID Connect provider. Each node does so by itself, and stores nothing in the log.</summary>
internal sealed class ProviderTokens(OidcSettings settings, ProviderMetadata metadata, MismatchLog mismatches, TimeProvider time)
{
    /// <summary>The room for a request's headers. A token may list hundreds of groups.</summary>
    public const int MaxHeaderBytes = 64 << 10;

    private const int MaxCachedCharacters = 2 << 20;

    /// <summary>A new token must work although the provider's clock is ahead. The expiry gets no such allowance.</summary>
    private static readonly TimeSpan EarlyAllowance = TimeSpan.FromMinutes(5);

    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new();

    // A token comes with each request. Its signature is verified again only after the keys have been read again.
    private readonly ConcurrentDictionary<string, Verified> _cache = new(StringComparer.Ordinal);
    private int _cachedCharacters;

    public ProviderMetadata Metadata => metadata;

    public bool GivesDefaultSpaces { get; } = settings.Mappings.Any(mapping => mapping.DefaultSpace is not null);

    public TimeSpan TimeLeftOf(ProviderIdentity identity) => identity.Expires - time.GetUtcNow();

    /// <exception cref="AccessRefusedException">The token is invalid.</exception>
    /// <exception cref="ReadUnavailableException">The token's key is unknown, and the provider's keys cannot be read.</exception>
    public async ValueTask<Login> CheckAsync(string token, CancellationToken cancellation)
    {
        if (_cache.TryGetValue(token, out var known) && known.Keys == metadata.Current && TimeLeftOf(known.Login.Provider!) > TimeSpan.Zero)
        {
            return known.Login;
        }

        var verified = await VerifyAsync(Read(token), cancellation);
        if (Interlocked.Add(ref _cachedCharacters, token.Length) > MaxCachedCharacters)
        {
            _cache.Clear();
            Volatile.Write(ref _cachedCharacters, token.Length);
        }

        _cache[token] = verified;
        return verified.Login;
    }

    private static TokenClaims ClaimsOf(JsonWebToken jwt) => new(JsonElement.Parse(Base64UrlEncoder.DecodeBytes(jwt.EncodedPayload)));

    /// <summary>Makes the checks that need no key, so that such a token causes no request to the provider.</summary>
    private JsonWebToken Read(string token)
    {
        try
        {
            var jwt = _handler.ReadJsonWebToken(token);
            var now = time.GetUtcNow().UtcDateTime;
            var problem = !jwt.IsSigned || !Algorithms.Contains(jwt.Alg) ? "is not signed with RSA or ECDSA"
                : !HasIssuer(jwt) ? "has another issuer than auth.oidc.issuer"
                : !HasAudience(jwt) ? "has another audience than auth.oidc.audience"
                : jwt.ValidTo == DateTime.MinValue ? "has no expiry"
                : jwt.ValidTo <= now ? "has expired"
                : jwt.ValidFrom > now + EarlyAllowance ? "is not valid yet"
                : null;
            return problem is null ? jwt : throw InvalidProviderToken(problem);
        }
        catch (Exception cause)
            when (cause is ArgumentException or FormatException or InvalidOperationException or JsonException or SecurityTokenException)
        {
            throw InvalidProviderToken("is not a valid JWT");
        }
    }

    private bool HasIssuer(JsonWebToken jwt)
    {
        var matches = jwt.Issuer == settings.Issuer;
        if (!matches)
        {
            mismatches.Warn("iss", [jwt.Issuer], "issuer", [settings.Issuer]);
        }

        return matches;
    }

    private bool HasAudience(JsonWebToken jwt)
    {
        var claims = ClaimsOf(jwt);
        var claim = settings.AudienceClaim ?? claims.StandardAudienceClaim;
        var matches = claims.ValuesOf(claim).Intersect(settings.Audiences).Any();
        if (!matches)
        {
            mismatches.Warn(claim, claims.ValuesOf(claim), "audience", settings.Audiences);
        }

        return matches;
    }

    private async Task<Verified> VerifyAsync(JsonWebToken jwt, CancellationToken cancellation)
    {
        var keys = metadata.Current;
        if (keys is null || !await IsSignedByAsync(jwt, keys))
        {
            keys = await RefreshForAsync(jwt, cancellation);
            if (!await IsSignedByAsync(jwt, keys))
            {
                throw InvalidProviderToken("is not signed by a key of the provider");
            }
        }

        var claims = ClaimsOf(jwt);
        var expires = new DateTimeOffset(jwt.ValidTo.Ticks, TimeSpan.Zero);
        var user = claims.UserBy(settings.UserClaim);
        var name = claims.NameBy(settings.NameClaims);
        return new(Login.OfProvider(user, claims.RolesBy(settings.Mappings), expires) with { Name = name == user ? "" : name }, keys);
    }

    /// <summary>A provider may reuse a key's ID. While it is down, the known key of that ID decides, so a forgery is refused.</summary>
    private async Task<OpenIdConnectConfiguration> RefreshForAsync(JsonWebToken jwt, CancellationToken cancellation)
    {
        try
        {
            return await metadata.RefreshAsync(cancellation);
        }
        catch (ReadUnavailableException) when (metadata.Current is { } known && known.SigningKeys.Any(key => key.KeyId == jwt.Kid))
        {
            return known;
        }
    }

    private async Task<bool> IsSignedByAsync(JsonWebToken jwt, OpenIdConnectConfiguration keys)
    {
        var rules = new TokenValidationParameters
        {
            ValidIssuer = settings.Issuer,
            AudienceValidator = (_, _, _) => HasAudience(jwt),
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = keys.SigningKeys,
            ValidateLifetime = false, // Read has checked it, by the node's clock.
        };
        return (await _handler.ValidateTokenAsync(jwt, rules)).IsValid;
    }

    private sealed record Verified(Login Login, OpenIdConnectConfiguration Keys);
}
