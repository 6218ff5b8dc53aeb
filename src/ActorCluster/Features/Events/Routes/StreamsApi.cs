using System.Globalization;
using System.Text.Json.Serialization;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Events.Routes;

/// <summary>The streams of a topic's keys over HTTP. The key is a query parameter, because it can be any text.</summary>
internal sealed class StreamsApi(IReplica replica, TopicService topics, EventSettings limits)
{
    private const string Path = "/v1/topics/{topic}/stream";
    private const int MaxErasuresPerPage = 1000;

    private static readonly QueryParameter Key = QueryParameter.Required("key");

    private static readonly QueryParameter After =
        new("after", typeof(long)) { Description = "Lists only the erasures after this lastErasure, in their order" };

    private static readonly QueryParameter[] Reading =
    [
        Key,
        new("from", typeof(long)) { Description = "The first version to read" },
        new("backwards", typeof(bool)),
        new("max", typeof(int)),
        new("snapshot", typeof(string)) { Description = "Returns the snapshot with this name and tag, and the events after it" },
        "tag",
    ];

    public PauseView? Pause { get; init; }

    public static void Declare(HttpRoutes<StreamsApi> web)
    {
        web.Strict("GET", Path, api => api.ReadAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("readStream", "Reads one key's events and version", typeof(StreamReply)) { Query = Reading, IsRead = true });
        web.Strict("DELETE", Path, api => api.EraseAsync, Needs(KeyAccess.Write, "+erasures/{topic}"), Audited.As("stream.erase"),
            new("eraseStream", "Erases one key's events, also from the disks", typeof(ErasedReply))
            {
                Query = [Key],
                CanBeUnchanged = true,
            });
        web.Strict("PUT", Path + "/snapshot", api => api.SaveAsync, Needs(KeyAccess.ReadWrite, "+topics/{topic}"), Audited.No,
            new("saveStreamSnapshot", "Stores a snapshot of a key's stream", typeof(SavedReply), typeof(SnapshotBody)) { Query = [Key] });
        web.Strict("GET", "/v1/topics/{topic}/erasures", api => api.ListErasuresAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("listErasures", "Lists the hashes of erased keys", typeof(ErasuresReply))
            {
                Query = ["from", After, new("max", typeof(int)) { Description = "0 lists no key, and only tells the topic's end" }],
                IsRead = true,
            });
    }

    private static string KeyOf(HttpContext context) => context.Request.Query["key"] is [{ Length: > 0 } key]
        ? key
        : throw new BadRequestException("give the query parameter key, once");

    private static long HashOf(string text) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash)
            ? hash
            : throw new BadRequestException("from must be the field next of an earlier response");

    public async Task ReadAsync(HttpContext context)
    {
        var name = context.Request.Query["snapshot"].ToString();
        var max = (int)Math.Min(context.QueryNumber("max") ?? limits.MaxFetchEvents, limits.MaxFetchEvents);
        var query = new StreamQuery(context.Topic(), KeyOf(context), max, limits.MaxFetchBytes)
        {
            FromVersion = context.QueryNumber("from"),
            IsBackwards = QueryParameters.Flag(context.Request, "backwards") ?? false,
            Snapshot = name.Length > 0 ? (name, context.Request.Query["tag"].ToString()) : null,
        };
        if (query is { Snapshot: not null } and ({ IsBackwards: true } or { FromVersion: not null }))
        {
            throw new BadRequestException("a read with a snapshot goes forwards from it: leave out from and backwards");
        }

        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        var page = answer.Rejection is { } refused ? throw new CommandFailedException(Failures.Of(refused)) : (StreamPage)answer.Result!;
        var events = page.Events.Select(each => new EventReply(each.Event, Version: each.Version));
        var snapshot = page.Snapshot is { } found ? new SnapshotReply(found.Version, found.Data.ToArray()) : null;
        ReadHeaders.Prove(context.Response.Headers, answer);
        await HttpReads.WriteAsync(context, answer, new StreamReply(page.Version, events, page.NextVersion, snapshot));
    }

    public async Task EraseAsync(HttpContext context)
    {
        var erased = await topics.ChangeAsync(new EraseStream(context.Topic(), KeyOf(context)), context.RequestAborted);
        await Changes.WriteAsync(context, new ErasedReply(erased), erased == 0 ? "the key had no events" : null);
    }

    public async Task ListErasuresAsync(HttpContext context)
    {
        var from = context.Request.Query["from"].ToString();
        var max = (int)Math.Clamp(context.QueryNumber("max") ?? MaxErasuresPerPage, 0, MaxErasuresPerPage);
        if (context.QueryNumber("after") is { } after)
        {
            await ListNewErasuresAsync(context, new(context.Topic(), after, Math.Max(1, max)));
            return;
        }

        var query = new ErasedStreamsQuery(context.Topic(), from.Length > 0 ? HashOf(from) : null, max);
        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        if (answer.Rejection is { } refused)
        {
            throw new CommandFailedException(Failures.Of(refused));
        }

        var page = (ErasedStreamsPage)answer.Result!;
        var streams = page.Streams.Select(each => new ErasedStream($"{each.KeyHash:x16}", each.Version)).ToList();
        var next = page.NextHash?.ToString("x16", CultureInfo.InvariantCulture);
        ReadHeaders.Prove(context.Response.Headers, answer);
        var reply = new ErasuresReply(page.LastErasure, streams, next)
        {
            LastOffset = page.LastOffset,
            LastAtUnixMs = page.LastAtUnixMs,
            HasFeed = page.HasFeed,
            IsPaused = Pause?.IsPaused == true,
        };
        await HttpReads.WriteAsync(context, answer, reply);
    }

    public async Task SaveAsync(HttpContext context)
    {
        var body = await context.BodyAsync<SnapshotBody>();
        var snapshot = new StreamSnapshot(body.Name, body.Version, body.Tag, body.Data);
        var save = new SaveStreamSnapshot(context.Topic(), KeyOf(context), body.Offset, snapshot);
        await topics.ChangeAsync(save, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new SavedReply(body.Version));
    }

    private async Task ListNewErasuresAsync(HttpContext context, NewErasuresQuery query)
    {
        if (context.Request.Query["from"].ToString().Length > 0)
        {
            throw new BadRequestException("give either from or after");
        }

        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        var page = answer.Rejection is { } refused ? throw new CommandFailedException(Failures.Of(refused)) : (NewErasures)answer.Result!;
        var streams = page.Erasures.Select(each =>
            new ErasedStream($"{each.KeyHash:x16}", each.Version) { Erasure = each.Index, LastOffset = each.LastOffset });
        var next = page.HasMore ? page.Erasures[^1].Index.ToString(CultureInfo.InvariantCulture) : null;
        ReadHeaders.Prove(context.Response.Headers, answer);
        var reply = new ErasuresReply(page.LastErasure, [.. streams], next) { HasFeed = true, IsContinuation = page.IsContinuation };
        await HttpReads.WriteAsync(context, answer, reply);
    }
}

internal sealed record StreamReply(
    long Version, IEnumerable<EventReply> Events,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? NextVersion = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] SnapshotReply? Snapshot = null);

internal sealed record ErasedReply(long Erased);

internal sealed record SavedReply(long Version);
