using ActorCluster.Audit;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Query parameters that are more than a text.</summary>
internal static class QueryParameters
{
    /// <summary>A duration such as 500ms, 30s or 2m; null where there is none.</summary>
    /// <exception cref="BadRequestException">It is no duration, or too long.</exception>
    public static TimeSpan? Duration(HttpContext context, string name, TimeSpan longest)
    {
        if (context.Request.Query[name].ToString() is not { Length: > 0 } text)
        {
            return null;
        }

        return DurationText.Parse(text) is { } duration && duration <= longest
            ? duration
            : throw new BadRequestException(
                $"the query parameter {name} is '{PlainText.OneLine(text)}'; "
                + $"it must be a duration of up to {longest.TotalMinutes}m, such as 500ms, 30s or 2m");
    }

    /// <summary>True or false; null where there is none.</summary>
    /// <exception cref="BadRequestException">It is another word.</exception>
    public static bool? Flag(HttpRequest request, string name) =>
        !request.QueryString.HasValue || !request.Query.TryGetValue(name, out var text) ? null
        : bool.TryParse(text, out var flag) ? flag
        : throw new BadRequestException($"the query parameter {name} is '{text}'; it must be true or false");

    /// <exception cref="BadRequestException">The query has an option of a read that only a header can give.</exception>
    public static void RefuseReadHeaders(HttpContext context)
    {
        foreach (var name in context.Request.Query.Keys)
        {
            if ($"actorcluster-{name}" is (ReadHeaders.Consistency or ReadHeaders.MaxAge or ReadHeaders.MinRevision) and var header)
            {
                throw new BadRequestException($"the query parameter {name} is not known; use the header {header}");
            }
        }
    }

    /// <summary>The names of a request's parameters, except the reason that the audit trail takes.</summary>
    public static IEnumerable<string> ForHandler(HttpContext context) => context.Request.Query.Keys.Where(name =>
        AuditedCall.Current?.Declared is null || !name.Equals(Audited.ReasonParameter, StringComparison.OrdinalIgnoreCase));

    /// <summary>A mistyped condition must not become a write without one.</summary>
    /// <exception cref="BadRequestException">The request has a query parameter that is not <paramref name="known"/>.</exception>
    public static void AllowOnly(HttpContext context, params string[] known)
    {
        foreach (var name in ForHandler(context))
        {
            if (!known.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                var there = known.Length switch { 0 => "there is none", 1 => $"there is {known[0]}", _ => $"there are {string.Join(", ", known)}" };
                throw new BadRequestException($"the query parameter {PlainText.OneLine(name)} is not known; {there}");
            }
        }
    }
}
