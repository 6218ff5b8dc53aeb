using System.Globalization;
using System.Security.Authentication;
using ActorCluster.Client.Tls;

namespace ActorCluster.Client.Wire;

/// <summary>Where a cluster is reached.</summary>
internal static class Endpoints
{
    /// <summary>The first text is ours. The others are .NET's, which checks the node for a client that has no files.</summary>
    private static readonly string[] SignsOfNoAuthority = ["by the operating system", "PartialChain", "UntrustedRoot", "ChainErrors"];

    /// <summary>Endpoints, comma-separated.</summary>
    /// <exception cref="FormatException">There is none, or one is neither host:port nor a URL.</exception>
    public static IReadOnlyList<string> Parse(string list)
    {
        if (list.Contains('='))
        {
            // The text may have a password.
            throw new FormatException(
                "the endpoints look like a connection string: give only addresses, such as n1:2379,n2:2379. In C#, "
                + "ActorClusterClientOptions has the other settings, and AddActorClusterClient takes a connection string");
        }

        var endpoints = list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        Array.ForEach(endpoints, endpoint => ToUri(endpoint));
        return endpoints.Length > 0 ? endpoints : throw new FormatException($"there is no endpoint in '{list}': give host:port");
    }

    /// <summary>An endpoint as a base address.</summary>
    /// <exception cref="FormatException">It is neither host:port nor a URL.</exception>
    public static Uri ToUri(string endpoint) =>
        Uri.TryCreate(endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : "http://" + endpoint, UriKind.Absolute, out var uri)
            && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
            && (endpoint.Contains("://", StringComparison.Ordinal) || HasPort(endpoint.TrimEnd('/')))
            ? uri
            : throw new FormatException($"'{endpoint}' is not an endpoint: give host:port or http://host:port");

    /// <summary>The host and the port of a member's URL.</summary>
    internal static string HostAndPort(string url) => $"{ToUri(url).Host}:{ToUri(url).Port}";

    /// <summary>Whether a request has failed before it was sent: its host is not known, refuses connections or does not answer to
    /// them.</summary>
    internal static bool IsUnreachable(Exception failure) =>
        failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError }
            or HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            or OperationCanceledException { InnerException: TimeoutException };

    /// <summary>What went wrong with a request. What answers in other words than HTTP/2 is another program, or the wrong address of a
    /// node.</summary>
    public static string Explain(Exception failure)
    {
        if (failure is OperationCanceledException { InnerException: TimeoutException })
        {
            return "no connection was made in time: its machine is down or cut off, or the node stands still";
        }

        var cause = TlsHandshakes.ReasonOf(failure.InnerException ?? failure);
        var error = (failure as HttpRequestException)?.HttpRequestError;
        if (error == HttpRequestError.SecureConnectionError || failure.InnerException is AuthenticationException)
        {
            if (Array.Exists(SignsOfNoAuthority, cause.Contains))
            {
                return $"TLS has failed: {cause}. To trust an authority of your own, give its file (--cacert, or CaFile in C#)";
            }

            return cause.Contains("certificate", StringComparison.Ordinal)
                ? $"TLS has failed: {cause}"
                : $"TLS has failed; for a node without it give http:// instead of https://, and no certificates ({cause})";
        }

        return error is HttpRequestError.HttpProtocolError or HttpRequestError.InvalidResponse
            || $"{failure.Message} {cause}".Contains("handshake", StringComparison.Ordinal)
            ? "the node wants TLS (--cacert) or, if you use that already, a client certificate that it trusts (--cert; its log says "
                + "why not); or this is no client address of a node: that is the one called 'client', 127.0.0.1:2379 by default"
            : cause;
    }

    /// <summary>Whether it ends with a port. 80, where it names none, is no node's.</summary>
    private static bool HasPort(string endpoint) =>
        endpoint.LastIndexOf(':') is > 0 and var colon
        && int.TryParse(endpoint.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
        && port is >= 1 and <= 65535;
}
