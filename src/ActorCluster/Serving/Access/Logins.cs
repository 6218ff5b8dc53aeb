using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorCluster.Client.Tls;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;
using ActorCluster.Oidc;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Finds out who sends a request: by a token, else by a password, else by the common name of a client certificate.</summary>
internal sealed class Logins(Passwords passwords, Tokens tokens, ProviderTokens? provider = null)
{
    private const string Basic = "Basic ";
    private const string Bearer = "Bearer ";
    private const int MaxRefused = 1000;

    // A password comes with each request, and bcrypt is slow on purpose. So each user's last right password is kept, as a keyed hash.
    private readonly ConcurrentDictionary<string, (Login Login, byte[] Digest)> _verified = new(StringComparer.Ordinal);

    // After a change of password, clients that still send the old one would fill the queue for bcrypt, and keep all others waiting.
    private readonly ConcurrentDictionary<string, bool> _refused = new(StringComparer.Ordinal);
    private readonly byte[] _digestKey = RandomNumberGenerator.GetBytes(32);

    public Passwords Passwords => passwords;

    public Tokens Tokens => tokens;

    /// <summary>Null if the settings name no OpenID Connect provider.</summary>
    public ProviderTokens? Provider => provider;

    public static string? NameIn(X509Certificate2? certificate) => certificate is null ? null : TlsHandshakes.CommonNameOf(certificate);

    /// <exception cref="AccessRefusedException">No user has the certificate's common name.</exception>
    public static Login ByCertificate(string name, AuthState state) =>
        Login.Of(name, state) ?? throw AccessRefusedException.Denied($"the certificate names '{name}', who is no user");

    /// <summary>The time until a provider's token expires; null for any other login.</summary>
    public TimeSpan? TimeLeftOf(Login? login) => login?.Provider is { } identity ? provider!.TimeLeftOf(identity) : null;

    /// <exception cref="AccessRefusedException">The request has no credentials, or wrong ones.</exception>
    /// <exception cref="ReadUnavailableException">The provider's keys cannot be read.</exception>
    public ValueTask<Login> OfAsync(HttpContext context, X509Certificate2? certificate, AuthState state)
    {
        var headers = context.Request.Headers;
        var given = headers["token"] is [{ Length: > 0 } token, ..] ? token : headers.Authorization.ToString();
        if (given.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            var pair = Base64.IsValid(given.AsSpan(Basic.Length)) ? Convert.FromBase64String(given[Basic.Length..]) : [];
            return Encoding.UTF8.GetString(pair).Split(':', 2) is [var user, var password]
                ? ByPasswordAsync(user, password, state, context.RequestAborted)
                : throw AccessRefusedException.WrongPassword();
        }

        if (given.Length > 0)
        {
            var bare = WithoutScheme(given);
            if (IsOfProvider(bare))
            {
                return ByProviderAsync(bare, state, context.RequestAborted);
            }

            return new(tokens.Check(bare, state) ?? throw AccessRefusedException.InvalidToken());
        }

        var name = NameIn(certificate) ?? throw AccessRefusedException.NoUser();
        return new(ByCertificate(name, state));
    }

    /// <summary>The local user that a request names, without a check of the password; null if it names none.</summary>
    public string? ClaimedBy(HttpContext context, X509Certificate2? certificate, AuthState state)
    {
        var given = CredentialsBeforeRouting(context);
        if (given.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return Base64.IsValid(given.AsSpan(Basic.Length))
                ? Encoding.UTF8.GetString(Convert.FromBase64String(given[Basic.Length..])).Split(':')[0]
                : null;
        }

        return given.Length > 0 ? tokens.Check(WithoutScheme(given), state)?.User : NameIn(certificate);
    }

    /// <summary>The default space of the user that a request names. The request's admission checks the credentials later.</summary>
    /// <exception cref="ReadUnavailableException">The provider's keys cannot be read.</exception>
    public async ValueTask<string> DefaultSpaceOfAsync(HttpContext context, X509Certificate2? certificate, AppliedAuth auth)
    {
        var mayHaveOne = auth.HasDefaultSpaces || (auth.State.IsEnabled && provider is { GivesDefaultSpaces: true });
        if (!mayHaveOne)
        {
            return Space.Default;
        }

        var given = CredentialsBeforeRouting(context);
        if (provider is null || !IsOfProvider(given))
        {
            var user = ClaimedBy(context, certificate, auth.State);
            return SpaceRoles.DefaultSpaceOf(user is null ? null : auth.State.Users.GetValueOrDefault(user));
        }

        try
        {
            return auth.DefaultSpaceOf(await provider.CheckAsync(WithoutScheme(given), context.RequestAborted));
        }
        catch (AccessRefusedException)
        {
            return Space.Default; // Its guard refuses the token in the form that the route needs.
        }
    }

    /// <exception cref="AccessRefusedException">The token is invalid, or gives no role.</exception>
    /// <exception cref="ReadUnavailableException">The provider's keys cannot be read.</exception>
    public async ValueTask<Login> ByProviderAsync(string token, AuthState state, CancellationToken cancellation)
    {
        if (provider is null)
        {
            throw AccessRefusedException.InvalidToken();
        }

        // A provider may issue tokens to a whole company, and a login alone allows some requests.
        var login = await provider.CheckAsync(token, cancellation);
        return login.HoldsIn(state)
            ? login
            : throw AccessRefusedException.Denied($"auth.oidc.mappings gives {login.User} no role that exists");
    }

    /// <exception cref="AccessRefusedException">The user or the password is wrong.</exception>
    public async ValueTask<Login> ByPasswordAsync(string user, string password, AuthState state, CancellationToken cancellation)
    {
        var digest = HMACSHA256.HashData(_digestKey, Encoding.UTF8.GetBytes(password));
        if (Remembered() is { } known)
        {
            return known;
        }

        var hash = state.Users.TryGetValue(user, out var found) ? found.PasswordHash : default;
        var attempt = Convert.ToHexString(SHA256.HashData([.. digest, .. SHA256.HashData(hash.Span), .. Encoding.UTF8.GetBytes(user)]));
        return (_refused.ContainsKey(attempt) ? null : await passwords.ThrottleAsync(() => Remembered() ?? Verify(), cancellation))
            ?? throw AccessRefusedException.WrongPassword();

        Login? Remembered() => _verified.TryGetValue(user, out var last)
            && last.Login.HoldsIn(state) && CryptographicOperations.FixedTimeEquals(last.Digest, digest) ? last.Login : null;

        Login? Verify()
        {
            if (_refused.ContainsKey(attempt) || !passwords.Matches(password, hash.Span))
            {
                if (_refused.Count >= MaxRefused)
                {
                    _refused.Clear();
                }

                _refused[attempt] = true;
                return null;
            }

            var login = Login.Of(user, state)!;
            _verified[user] = (login, digest);
            return login;
        }
    }

    private static string WithoutScheme(string header) =>
        header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..] : header;

    /// <summary>A JWT has dots. The cluster's own tokens and Basic credentials are Base64, which has none.</summary>
    private static bool IsOfProvider(string token) => token.Contains('.');

    private static string CredentialsBeforeRouting(HttpContext context) =>
        new[] { "Grpc-Metadata-token", "token", "Grpc-Metadata-authorization", "authorization" }
            .Select(name => context.Request.Headers[name].ToString()).FirstOrDefault(value => value.Length > 0, "");
}
