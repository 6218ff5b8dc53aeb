using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Routing;

/// <summary>Reads the names in a request's path.</summary>
internal static class RouteNames
{
    private const string Slash = "%2F";

    /// <summary>
    /// The name as the caller wrote it. Routing decodes every escape but that of a slash, so it gives "a%2Fb" for both <c>a%2Fb</c> and
    /// <c>a%252Fb</c>. For an ID, the request's own text decides. Other names keep meaning the slash, under which they were stored.
    /// </summary>
    public static string NameInPath(this HttpContext context, string part)
    {
        var routed = context.RouteValue(part);
        if (part == "id" && routed.Contains(Slash, StringComparison.OrdinalIgnoreCase) && SegmentOf(context, routed) is { } sent)
        {
            return Uri.UnescapeDataString(sent);
        }

        return routed.Replace(Slash, "/", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The path as it was sent; empty if that is not known.</summary>
    public static string RawPath(this HttpContext context) => (context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "").Split('?')[0];

    public static string RouteValue(this HttpContext context, string part) =>
        context.Request.RouteValues[part] as string ?? throw new InvalidOperationException($"the route has no value {part}");

    private static string? SegmentOf(HttpContext context, string routed) =>
        context.RawPath().Split('/').LastOrDefault(segment => PathString.FromUriComponent($"/{segment}").Value == $"/{routed}");
}
