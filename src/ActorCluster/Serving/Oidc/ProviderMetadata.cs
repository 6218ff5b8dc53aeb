using System.Net;
using System.Text.Json;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActorCluster.Oidc;

/// <summary>
/// The provider's endpoints and signing keys. The last ones that were read stay in use while the provider is down. Thread-safe.
/// Microsoft's ConfigurationManager refreshes only in the background and minutes apart, so it would refuse the first tokens of a new key.
/// </summary>
internal sealed class ProviderMetadata(string issuer, HttpClient http, TimeProvider time)
{
    /// <summary>Forged tokens must not make a node flood the provider.</summary>
    private static readonly TimeSpan PauseBetweenReads = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile OpenIdConnectConfiguration? _current;
    private Task<OpenIdConnectConfiguration>? _latestRead;
    private bool _isReadQueued;
    private long? _lastReadEnded;

    /// <summary>Null until the provider has responded once.</summary>
    public OpenIdConnectConfiguration? Current => _current;

    /// <summary>A client for the provider. It needs no disposal, because idle connections close by themselves.</summary>
    public static HttpClient NewClient(string issuer)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = !new Uri(issuer).IsLoopback,
            UseCookies = false,
            MaxConnectionsPerServer = 4,
            PooledConnectionLifetime = TimeSpan.FromMinutes(1),
        };
        return new(handler) { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = 1 << 20 };
    }

    /// <summary><see cref="ReadAgainAsync"/> for a client's request, which may succeed later or at another node.</summary>
    /// <exception cref="ReadUnavailableException">The read has failed.</exception>
    public async Task<OpenIdConnectConfiguration> RefreshAsync(CancellationToken cancellation)
    {
        try
        {
            return await ReadAgainAsync(cancellation);
        }
        catch (IOException cause)
        {
            throw new ReadUnavailableException($"the identity provider is unavailable: {cause.Message}");
        }
    }

    /// <summary>Returns the result of a read that begins after this call. Concurrent callers share that read.</summary>
    /// <exception cref="IOException">The provider is down, or its response is invalid.</exception>
    public Task<OpenIdConnectConfiguration> ReadAgainAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (!_isReadQueued)
            {
                _isReadQueued = true;
                _latestRead = ReadAfterAsync(_latestRead ?? Task.CompletedTask);
            }

            return _latestRead!.WaitAsync(cancellation);
        }
    }

    private async Task<OpenIdConnectConfiguration> ReadAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var pause = _lastReadEnded is { } ended ? PauseBetweenReads - time.GetElapsedTime(ended) : TimeSpan.Zero;
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, time);
        }

        lock (_gate)
        {
            _isReadQueued = false;
        }

        try
        {
            return _current = await ReadAsync();
        }
        catch (Exception cause) when (cause is IOException or ArgumentException or JsonException or InvalidOperationException)
        {
            // The library's own messages hide the URL and the status.
            var reason = cause.Data[HttpDocumentRetriever.StatusCode] is HttpStatusCode status
                ? $"it responds with HTTP {(int)status}"
                : cause.GetBaseException().Message;
            throw new IOException($"{issuer}: {PlainText.OneLine(reason)}");
        }
        finally
        {
            _lastReadEnded = time.GetTimestamp();
        }
    }

    private async Task<OpenIdConnectConfiguration> ReadAsync()
    {
        var documents = new HttpDocumentRetriever(http) { RequireHttps = new Uri(issuer).Scheme == Uri.UriSchemeHttps };
        var address = $"{issuer.TrimEnd('/')}/.well-known/openid-configuration";
        var read = await OpenIdConnectConfigurationRetriever.GetAsync(address, documents, CancellationToken.None);
        if (read.Issuer != issuer)
        {
            throw new IOException($"it calls itself '{read.Issuer}', and auth.oidc.issuer must be the same");
        }

        return read.SigningKeys.Count > 0 ? read : throw new IOException("it publishes no RSA or ECDSA signing key");
    }
}
