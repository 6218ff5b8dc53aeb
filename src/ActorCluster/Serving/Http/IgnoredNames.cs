using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Warnings about unknown names, for routes that cannot refuse them because callers rely on their being ignored.</summary>
internal static class IgnoredNames
{
    private const int MaxWarnings = 10;

    public static IEnumerable<string> InQuery(HttpContext context, params string[] known) =>
        from name in QueryParameters.ForHandler(context)
        where !known.Contains(name, StringComparer.OrdinalIgnoreCase)
        select Warning("query parameter", name, known);

    /// <summary>The query parameters that the route's description does not have; null if there are none.</summary>
    public static string[]? InDescribedQuery(HttpContext context) =>
        context.Request.QueryString.HasValue && context.GetEndpoint()?.Metadata.GetMetadata<HttpRoute>() is { About: { } route }
            ? InQuery(context, [.. route.Query.Select(parameter => parameter.Name)]).ForReply()
            : null;

    /// <summary>The first few; null if there are none.</summary>
    public static string[]? ForReply(this IEnumerable<string> warnings) =>
        warnings.Take(MaxWarnings).ToArray() is { Length: > 0 } some ? some : null;

    /// <summary>Shows names as they were sent: one with half of a surrogate pair cannot be read as a text.</summary>
    public static IEnumerable<string> InBody(JsonElement body, params string[] known) =>
        from property in body.EnumerateObject()
        let name = Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(property))
        where !known.Contains(Regex.Unescape(name))
        select Warning("field", name, known);

    /// <summary>Adds the field <c>warnings</c> if there are any.</summary>
    public static JsonObject WithWarnings(this JsonObject answer, IEnumerable<string> warnings)
    {
        if (warnings.ForReply() is { } some)
        {
            answer["warnings"] = new JsonArray([.. some.Select(text => (JsonNode?)text)]);
        }

        return answer;
    }

    private static string Warning(string kind, string name, string[] known) =>
        $"the {kind} '{PlainText.OneLine(name)}' is ignored; known: {(known.Length == 0 ? "none" : string.Join(", ", known))}";
}
