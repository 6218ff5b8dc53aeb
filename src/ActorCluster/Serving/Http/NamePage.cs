using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>The part of a list, ordered by name, that the query parameters <c>prefix</c>, <c>after</c> and <c>limit</c> ask for.</summary>
/// <param name="Prefix">Each name begins with this.</param>
/// <param name="From">The lowest name that the page can have.</param>
/// <param name="Limit">The most entries in the page.</param>
internal readonly record struct NamePage(string Prefix, string From, int Limit)
{
    private const int NoLimit = int.MaxValue - 1;

    public static QueryParameter[] Parameters { get; } =
    [
        new("prefix", typeof(string)) { Description = "Only names that begin with this" },
        new("limit", typeof(int)) { Description = "At most so many; default: all" },
        new("after", typeof(string)) { Description = "Only later names: the 'next' of the page before" },
    ];

    /// <summary>One entry more than the page holds shows whether another page follows.</summary>
    public int ToRead => Limit + 1;

    /// <exception cref="BadRequestException">The limit is no whole number above 0.</exception>
    public static NamePage Of(HttpContext context)
    {
        var query = context.Request.Query;
        var limit = query["limit"].ToString() switch
        {
            "" => NoLimit,
            var text when long.TryParse(text, out var number) && number > 0 => (int)Math.Min(number, NoLimit),
            var text => throw new BadRequestException($"the query parameter limit is '{text}'; it must be a whole number, 1 or more"),
        };
        return new(query["prefix"].ToString(), $"{query["after"]}\0", limit);
    }

    /// <summary>The name after which the next page begins; null if this is the last page.</summary>
    public string? Next<T>(IReadOnlyList<T> read, Func<T, string> nameOf) => read.Count > Limit ? nameOf(read[Limit - 1]) : null;
}
