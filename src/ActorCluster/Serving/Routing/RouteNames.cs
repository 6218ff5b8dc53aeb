using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Reads the names in a request's path.</summary>
internal static class RouteNames
{
    /// <summary>The name as the caller wrote it. Routing decodes every escape but that of a slash.</summary>
    public static string NameInPath(this HttpContext context, string part) =>
        ((string)context.Request.RouteValues[part]!).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
}
