using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Warnings about unknown names, for routes that cannot refuse them because callers rely on their being ignored.</summary>
internal static class IgnoredNames
{
    private const int MaxWarnings = 10;

    public static IEnumerable<string> InQuery(HttpContext context, params string[] known) =>
        from name in context.Request.Query.Keys
        where !known.Contains(name, StringComparer.OrdinalIgnoreCase)
        select Warning("query parameter", name, known);

    /// <summary>The query parameters that the route's description does not have; null if there are none.</summary>
    public static string[]? InDescribedQuery(HttpContext context)
    {
        if (!context.Request.QueryString.HasValue || context.GetEndpoint()?.Metadata.GetMetadata<RouteDescription>() is not { } route)
        {
            return null;
        }

        string[] warnings = [.. InQuery(context, [.. route.Query.Select(parameter => parameter.Name)]).Take(MaxWarnings)];
        return warnings.Length > 0 ? warnings : null;
    }

    /// <summary>Shows names as they were sent: one with half of a surrogate pair cannot be read as a text.</summary>
    public static IEnumerable<string> InBody(JsonElement body, params string[] known) =>
        from property in body.EnumerateObject()
        let name = Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(property))
        where !known.Contains(Regex.Unescape(name))
        select Warning("field", name, known);

    /// <summary>Adds the field <c>warnings</c> if there are any.</summary>
    public static JsonObject WithWarnings(this JsonObject answer, IEnumerable<string> warnings)
    {
        if (warnings.Take(MaxWarnings).Select(text => (JsonNode?)text).ToArray() is { Length: > 0 } some)
        {
            answer["warnings"] = new JsonArray(some);
        }

        return answer;
    }

    private static string Warning(string kind, string name, string[] known) =>
        $"the {kind} '{PlainText.OneLine(name)}' is ignored; known: {string.Join(", ", known)}";
}
