using System.Net.Security;
using System.Text;
using ActorCluster.Client.Tls;

namespace ActorCluster.Client.Wire;

/// <summary>How a client secures its connections and says who it is.</summary>
internal sealed class Credentials
{
    public const string UserVariable = "ACTORCLUSTER_USER";
    public const string PasswordVariable = "ACTORCLUSTER_PASSWORD";

    private readonly TlsHandshakes? _tls;
    private readonly string? _authorization;

    /// <param name="tls">Encrypts every connection, whatever its URL says. Null: only those to https:// URLs.</param>
    /// <param name="user">Null for none.</param>
    /// <param name="password">The user's.</param>
    /// <exception cref="FormatException">One of user and password is missing, or the name has a colon.</exception>
    public Credentials(TlsHandshakes? tls, string? user = null, string? password = null)
    {
        if ((user is null) != (password is null) || user?.Contains(':') == true)
        {
            throw new FormatException("give a user's name, which has no colon, together with a password");
        }

        _tls = tls;

        // Unlike a token, a password never expires in the middle of a call, and needs no majority to be issued.
        _authorization = user is null ? null : "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
    }

    public static Credentials None { get; } = new(null);

    /// <summary>The handshakes for these files; null if there is none.</summary>
    /// <exception cref="FormatException">A file is missing or wrong.</exception>
    public static TlsHandshakes? TlsOf(PemFiles files) => files is (null, null, null) ? null : new(new CertificatesInUse(files));

    /// <summary>Whether every connection is encrypted, whatever its URL says.</summary>
    public bool HasTls => _tls is not null;

    /// <summary>Whether a password, a token or a certificate may name a user.</summary>
    public bool MayNameUser => HasTls || _authorization is not null || Tokens is not null;

    private AccessTokens? Tokens { get; init; }

    public static Credentials OfTokens(TlsHandshakes? tls, Func<CancellationToken, Task<string>> getToken) =>
        new(tls) { Tokens = new(getToken, TimeProvider.System) };

    /// <summary>Has all requests of a handler use these credentials.</summary>
    public HttpMessageHandler Apply(SocketsHttpHandler handler)
    {
        var connect = handler.ConnectCallback ??= HostConnections.ConnectAsync;
        if (_tls is { } tls)
        {
            // The handler's own SslOptions are fixed with its first request, and would not follow the files.
            handler.ConnectCallback = async (context, cancellation) =>
            {
                var options = tls.AsClientOf(context.DnsEndPoint.Host);
                options.ApplicationProtocols =
                    [context.InitialRequestMessage.Version.Major == 2 ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11];
                var plain = await connect(context, cancellation).ConfigureAwait(false);
                return await EncryptAsync(plain, options, cancellation).ConfigureAwait(false);
            };
        }

        if (Tokens is not null)
        {
            return new HostConnections(new BearerHandler(handler, Tokens));
        }

        return new HostConnections(_authorization is null ? handler : new AuthorizingHandler(handler, _authorization));
    }

    private static async Task<Stream> EncryptAsync(Stream plain, SslClientAuthenticationOptions options, CancellationToken cancellation)
    {
        var stream = new SslStream(plain);
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private sealed class AuthorizingHandler(HttpMessageHandler inner, string authorization) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.TryAddWithoutValidation("authorization", authorization);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
