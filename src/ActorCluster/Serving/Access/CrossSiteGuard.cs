using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Gateway;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>
/// Refuses changes that a page of another site has a browser send. The browser may reach a node that the page's author cannot, and it
/// adds remembered passwords and certificates. Other programs send neither of the two headers.
/// </summary>
internal sealed class CrossSiteGuard(IReadOnlyList<string> trustedOrigins)
{
    private const string Reason = "a page of another origin may change nothing here, unless actorcluster.auth.trusted-origins names it";

    public bool Refuses(HttpRequest request) =>
        IsCrossSite(request)
        && MayChange(request)
        && !trustedOrigins.Contains(request.Headers.Origin.ToString(), StringComparer.OrdinalIgnoreCase);

    /// <summary>An application's own prefix may be /v3 too. Its requests have been routed by now, and the gateway's have not.</summary>
    public static Task RefuseAsync(HttpContext context) => context.GetEndpoint() is null && JsonGateway.PathOf(context.Request) != null
        ? JsonGateway.FailAsync(context.Response, new GrpcException(GrpcStatusCode.PermissionDenied, Reason))
        : HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, ErrorCodes.PermissionDenied, Reason);

    /// <summary>A WebSocket begins as a GET, and then carries any request.</summary>
    private static bool MayChange(HttpRequest request) =>
        request.Method is not ("GET" or "HEAD" or "OPTIONS") || request.Headers.Upgrade.Count > 0;

    /// <summary>Browsers send Sec-Fetch-Site only to https and to the local machine. Elsewhere the origin must be the host.</summary>
    private static bool IsCrossSite(HttpRequest request) => request.Headers["Sec-Fetch-Site"] is [var site, ..]
        ? site is not ("same-origin" or "none")
        : request.Headers.Origin is [{ } origin, ..] && !origin.EndsWith($"://{request.Headers.Host}", StringComparison.OrdinalIgnoreCase);
}
