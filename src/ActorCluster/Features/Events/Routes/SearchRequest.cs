using System.Globalization;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Search;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>The parameters of one step of a search. A cursor is the range of offsets that is left: "7-90", or "7-" in a tail.</summary>
/// <param name="Query">The criteria and the offsets.</param>
/// <param name="Cursor">Null in the first step.</param>
/// <param name="Follows">Whether the search is a live tail, which has no end.</param>
/// <param name="Wait">How long a tail waits for new events.</param>
internal sealed record SearchRequest(SearchQuery Query, OffsetRange? Cursor, bool Follows, TimeSpan Wait)
{
    public static readonly QueryParameter[] Parameters =
    [
        new("text", typeof(string)) { Description = "A part of the key, type, message ID, header values or data, in any case" },
        "key",
        "keyPrefix",
        new("type", typeof(string[])),
        new("where", typeof(string[])) { Description = "Conditions, as in a consumer group's filter" },
        new("since", typeof(string)) { Description = "The earliest time" },
        new("until", typeof(string)) { Description = "Only events before this time" },
        new("producerTime", typeof(bool)) { Description = "true: since and until refer to Kafka's timestamps" },
        new("from", typeof(long)) { Description = "The lowest offset" },
        new("to", typeof(long)) { Description = "The highest offset" },
        new("backwards", typeof(bool)),
        new("follow", typeof(bool)) { Description = "true: a live tail" },
        new("waitMs", typeof(long)) { Description = "How long a live tail waits for new events" },
        new("max", typeof(int)),
        new("cursor", typeof(string)) { Description = "Continues after the response that had this cursor" },
    ];

    public bool IsContinued => Cursor is not null;

    /// <summary>An offset that the topic had reached when the cursor was made; null without a cursor.</summary>
    public long? KnownOffset => Follows ? Cursor?.First - 1 : Cursor?.Last;

    /// <exception cref="BadRequestException">A parameter is invalid.</exception>
    public static SearchRequest Read(HttpContext context, EventSettings limits)
    {
        var max = (int)Math.Clamp(context.QueryNumber("max") ?? EventRequests.DefaultPage, 1, limits.MaxFetchEvents);
        var follows = QueryParameters.Flag(context.Request, "follow") ?? false;
        var since = UnixMsOf(context, "since");
        var until = UnixMsOf(context, "until");
        var to = context.QueryNumber("to");
        OffsetRange? cursor = TextOf(context, "cursor") is { } given ? OffsetsOf(given, follows) : null;
        var skipsPresentEvents = follows && since is null && cursor is null;
        var from = context.QueryNumber("from") ?? (skipsPresentEvents ? long.MaxValue : 0);
        var offsets = new OffsetRange(from, to ?? long.MaxValue);
        var query = new SearchQuery(context.Topic(), max, limits.MaxFetchBytes)
        {
            Offsets = cursor?.Within(offsets) ?? offsets,
            IsBackwards = QueryParameters.Flag(context.Request, "backwards") ?? false,
            Key = TextOf(context, "key"),
            Text = TextOf(context, "text") is { Length: > 0 } text ? new(text) : null,
            Filter = FilterOf(context),
            SinceUnixMs = since ?? long.MinValue,
            UntilUnixMs = until ?? long.MaxValue,
            UsesProducerTime = QueryParameters.Flag(context.Request, "producerTime") ?? false,
        };
        if (follows && (query.IsBackwards || until is not null || to is not null))
        {
            throw new BadRequestException("a live tail goes forwards and has no end: leave out backwards, until and to");
        }

        if (since > until || from > to)
        {
            throw new BadRequestException("the search ends before it begins: since and from are the lower bounds, also backwards");
        }

        return new(query, cursor, follows, context.WaitOf(context.QueryNumber("waitMs") ?? 0));
    }

    /// <summary>Null at the end of the search.</summary>
    public string? CursorAfter(SearchStep step)
    {
        if (Follows)
        {
            return $"{Math.Min(step.Rest.First, step.Readable.Last + 1)}-";
        }

        return step.Rest.Length > 0 ? $"{step.Rest.First}-{step.Rest.Last}" : null;
    }

    private static OffsetRange OffsetsOf(string cursor, bool follows)
    {
        static long? Parse(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : null;

        return cursor.Split('-') switch
        {
            [var from, ""] when follows && Parse(from) is { } first => new(first, long.MaxValue),
            [var from, var to] when !follows && Parse(from) is { } first && Parse(to) is { } last => new(first, last),
            _ => throw new BadRequestException($"'{PlainText.OneLine(cursor)}' is not a cursor of this search"),
        };
    }

    private static FilterRules FilterOf(HttpContext context)
    {
        var filter = new GroupFilter
        {
            Types = [.. context.Request.Query["type"].OfType<string>()],
            KeyPrefix = TextOf(context, "keyPrefix") ?? "",
            Where = [.. context.Request.Query["where"].OfType<string>()],
        };
        if (FilterRules.Check(filter) is { } invalid)
        {
            throw new BadRequestException(invalid.Message);
        }

        return new(filter);
    }

    private static long? UnixMsOf(HttpContext context, string name)
    {
        if (TextOf(context, name) is not { } text)
        {
            return null;
        }

        return TimeText.ParseArgument(text)?.ToUnixTimeMilliseconds() ?? throw new BadRequestException(
            $"the query parameter {name} is '{PlainText.OneLine(text)}'; it must be a time like 2030-01-31T12:00:00Z");
    }

    private static string? TextOf(HttpContext context, string name) => context.Request.Query[name] switch
    {
        [] => null,
        [var text] => text,
        _ => throw new BadRequestException($"give the query parameter {name} only once"),
    };
}
