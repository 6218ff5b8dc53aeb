using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorCluster.Client.Tls;
using ActorCluster.Core.Auth;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Finds out who sends a request: by a token, else by a password, else by the common name of a client certificate.</summary>
internal sealed class Logins(Passwords passwords, Tokens tokens)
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

    /// <exception cref="AccessRefusedException">The request has no credentials, or wrong ones.</exception>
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
            var bare = given.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? given[Bearer.Length..] : given;
            return new(tokens.Check(bare, state) ?? throw AccessRefusedException.InvalidToken());
        }

        var name = (certificate is null ? null : TlsHandshakes.CommonNameOf(certificate)) ?? throw AccessRefusedException.NoUser();
        return new(Login.Of(name, state) ?? throw AccessRefusedException.Denied($"the certificate names '{name}', who is no user"));
    }

    /// <summary>The user that a request names, without a check of the password; null if it names none.</summary>
    public string? ClaimedBy(HttpContext context, X509Certificate2? certificate, AuthState state)
    {
        var headers = context.Request.Headers;
        var given = new[] { "Grpc-Metadata-token", "token", "Grpc-Metadata-authorization", "authorization" }
            .Select(name => headers[name].ToString()).FirstOrDefault(value => value.Length > 0, "");
        if (given.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return Base64.IsValid(given.AsSpan(Basic.Length))
                ? Encoding.UTF8.GetString(Convert.FromBase64String(given[Basic.Length..])).Split(':')[0]
                : null;
        }

        return given.Length > 0
            ? tokens.Check(given.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? given[Bearer.Length..] : given, state)?.User
            : certificate is null ? null : TlsHandshakes.CommonNameOf(certificate);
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
        return (_refused.ContainsKey(attempt) ? null : await passwords.InTurnAsync(() => Remembered() ?? Verify(), cancellation))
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
}
