using System.Text.Json;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Caches the token of an application's callback. After half of its lifetime, a request starts the renewal and goes on with the old token.
/// Requests wait for the callback only if no valid token is left. Thread-safe.
/// </summary>
internal sealed class AccessTokens(Func<CancellationToken, Task<string>> getToken, TimeProvider time)
{
    private static readonly TimeSpan CallbackTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PauseBetweenCalls = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UnknownLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task<string> _renewal = Task.FromResult("");
    private string? _token;
    private DateTimeOffset _expires;
    private DateTimeOffset _nextCall;
    private DateTimeOffset _nextDiscard;

    /// <exception cref="FormatException">The file does not exist.</exception>
    public static Func<CancellationToken, Task<string>> ReaderOf(string file) => File.Exists(file)
        ? cancellation => File.ReadAllTextAsync(file, cancellation)
        : throw new FormatException($"the token file {file} does not exist");

    /// <exception cref="HttpRequestException">The callback has failed. As without a connection, the request can be repeated.</exception>
    public ValueTask<string> GetAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (_renewal.IsCompleted && now >= _nextCall)
            {
                _renewal = Task.Run(RenewAsync, CancellationToken.None);
            }

            return _token is not null && now < _expires ? new(_token) : new(_renewal.WaitAsync(cancellation));
        }
    }

    /// <summary>Drops a token that a node has refused. Returns false if its predecessor was just refused too.</summary>
    public bool TryDiscard(string refused)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (refused != _token)
            {
                return true;
            }

            if (now < _nextDiscard)
            {
                return false;
            }

            _token = null;
            _nextCall = DateTimeOffset.MinValue;
            _nextDiscard = now + PauseBetweenCalls;
            return true;
        }
    }

    /// <summary>The claim exp of a JWT; null for any other token. Only the nodes validate a token.</summary>
    private static DateTimeOffset? ExpiryOf(string token)
    {
        if (token.Split('.') is not [_, var payload, _])
        {
            return null;
        }

        try
        {
            var base64 = payload.Replace('-', '+').Replace('_', '/').PadRight((payload.Length + 3) / 4 * 4, '=');
            var claims = JsonElement.Parse(Convert.FromBase64String(base64));
            return claims.TryGetProperty("exp", out var seconds) ? DateTimeOffset.UnixEpoch.AddSeconds(seconds.GetDouble()) : null;
        }
        catch (Exception cause) when (cause is FormatException or JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private async Task<string> RenewAsync()
    {
        try
        {
            var token = await CallAsync().ConfigureAwait(false);
            lock (_gate)
            {
                var now = time.GetUtcNow();
                _token = token;
                _expires = ExpiryOf(token) ?? now + UnknownLifetime;
                var half = (_expires - now) / 2;
                _nextCall = now + (half > PauseBetweenCalls ? half : PauseBetweenCalls);
                return token;
            }
        }
        catch (Exception cause)
        {
            // The application's callback may throw anything. A caller sees the failure once the old token has expired.
            lock (_gate)
            {
                var now = time.GetUtcNow();
                _nextCall = now + PauseBetweenCalls;
                return _token is not null && _nextCall < _expires
                    ? _token
                    : throw new HttpRequestException(HttpRequestError.ConnectionError, $"the client got no access token: {cause.Message}");
            }
        }
    }

    private async Task<string> CallAsync()
    {
        using var timeout = new CancellationTokenSource(CallbackTimeout, time);
        var token = (await getToken(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false))?.Trim();
        return string.IsNullOrEmpty(token) || token.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? throw new FormatException("a token must be one word of ASCII characters, without 'Bearer'")
            : token;
    }
}
