using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>Reads the names in a request's path.</summary>
internal static class RouteNames
{
    /// <summary>The name as the caller wrote it. Routing decodes every escape but that of a slash.</summary>
    public static string NameInPath(this HttpContext context, string part) =>
        context.RouteValue(part).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    /// <summary>False if a path with this name would mean another one, with a slash in place of "%2F".</summary>
    public static bool CanAddress(string name) => !name.Contains("%2F", StringComparison.OrdinalIgnoreCase);

    public static string RouteValue(this HttpContext context, string part) =>
        context.Request.RouteValues[part] as string ?? throw new InvalidOperationException($"the route has no value {part}");
}
