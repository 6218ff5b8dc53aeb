using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorCluster.Client.Wire;

namespace ActorCluster.Sagas.HttpCalls;

/// <summary>The HTTP client of sagas and web hooks. It keeps nothing of one call for the next, and follows no redirects.</summary>
internal sealed class ServiceClient : DelegatingHandler
{
    private static readonly MemoryBudget KeptInProcess = new(OpenFiles.ForReuse, TimeProvider.System);

    private ServiceClient(IWebProxy? proxy, MemoryBudget kept) => InnerHandler = new SocketsHttpHandler
    {
        Proxy = proxy,
        AllowAutoRedirect = false,
        UseCookies = false,

        // Otherwise services would be told of an activity of this handler's, which nobody may listen to, instead of the attempt's span.
        ActivityHeadersPropagator = null,

        // What services expect of names of people; by default a header with one is not sent at all.
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,

        // Names are resolved anew from time to time.
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),

        // If few connections are kept, one service must not hold them all for long.
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(OpenFiles.ForReuse < 1000 ? 4 : 60),
        ConnectCallback = ConnectAsync,
        PlaintextStreamFilter = (context, _) =>
            ValueTask.FromResult<Stream>(new ServiceStream(context.PlaintextStream, kept.TryTake(1, abort: null))),
    };

    /// <summary>It has no time limit: a step's or a web hook's own ends a call.</summary>
    /// <param name="proxy">Null: the one that the environment names.</param>
    /// <param name="maxKept">So many connections stay open after their call; null: the process's share of open files.</param>
    public static HttpClient Create(IWebProxy? proxy = null, long? maxKept = null) =>
        new(new ServiceClient(proxy, maxKept is { } own ? new(own, TimeProvider.System) : KeptInProcess))
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            CapRetryAfter(response.Headers);
            return response;
        }
        catch (HttpRequestException cause) when (cause is { HttpRequestError: HttpRequestError.ProxyTunnelError, StatusCode: { } status })
        {
            // .NET's own message has the proxy's URL with its password, and would go into histories and dead letters.
            throw new HttpRequestException(HttpRequestError.ProxyTunnelError, $"the proxy answered {(int)status} {status}");
        }
    }

    /// <summary>.NET ignores seconds that exceed 32 bits, so the longest pauses would be none.</summary>
    private static void CapRetryAfter(HttpResponseHeaders headers)
    {
        if (headers.RetryAfter is null && headers.TryGetValues("Retry-After", out var values)
            && double.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds > int.MaxValue)
        {
            headers.RetryAfter = new(TimeSpan.FromSeconds(int.MaxValue));
        }
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var addresses = IPAddress.TryParse(host, out var given) ? [given] : await Dns.GetHostAddressesAsync(host, cancellation);
        return HostConnections.StreamOf(await HostConnections.FirstAsync(addresses, port, cancellation));
    }
}
