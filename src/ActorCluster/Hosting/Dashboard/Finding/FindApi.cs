using System.Buffers.Text;
using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard.Finding;

/// <summary>
/// <c>GET /ui/api/find?q=&amp;among=&amp;partial=&amp;cursor=</c> takes one bounded step of the search box. Any user may call it. The
/// finders scan only data that the user may read, so that counts and cursors disclose nothing either.
/// </summary>
internal sealed class FindApi(IReplica replica, AccessGate gate)
{
    public async Task FindAsync(HttpContext context)
    {
        var query = context.Request.Query;
        if (query["q"] is not [{ Length: > 0 } text])
        {
            throw new BadRequestException("give the query parameter q, once");
        }

        var pattern = new TextPattern(text, IsWhole: QueryParameters.Flag(context.Request, "partial") != true);
        var request = new FindRequest(replica, pattern, gate.GrantsOf(context), query["cursor"], context.RequestAborted);
        var step = query["among"].ToString() switch
        {
            "keys" => KeyFinder.KeysAsync(request),
            "streams" => EventFinder.StreamsAsync(request),
            "events" => EventFinder.EventsAsync(request, ofDeadLetters: false),
            "dead-letters" => EventFinder.EventsAsync(request, ofDeadLetters: true),
            "workflows" => InstanceFinder.WorkflowsAsync(request),
            "entities" => InstanceFinder.EntitiesAsync(request),
            "sagas" => InstanceFinder.SagasAsync(request),
            _ => throw new BadRequestException("among must be keys, streams, events, dead-letters, workflows, entities or sagas"),
        };
        await HttpReplies.WriteAsync(context, await step);
    }
}

/// <param name="Source">The space to search.</param>
/// <param name="Pattern">The ID.</param>
/// <param name="Grants">The user's permissions; null while authentication is off.</param>
/// <param name="Cursor">Null in the first step.</param>
/// <param name="Cancellation">Fires when the browser has left.</param>
internal sealed record FindRequest(IReplica Source, TextPattern Pattern, Grants? Grants, string? Cursor, CancellationToken Cancellation)
{
    public bool MayRead(KeyRange names) => Grants is null || Grants.Allow(KeyAccess.Read, names);

    public bool MayReadTopic(string topic) => MayRead(NamedPermissions.Named($"+topics/{topic}"));

    public byte[] DecodeCursor() =>
        Base64Url.IsValid(Cursor) ? Base64Url.DecodeFromChars(Cursor) : throw new BadRequestException("the cursor is not base64url");

    public async Task<ReadAnswer> ReadAsync(Query query) => await Source.ReadAsync(query, Consistency.Local, Cancellation);

    public async Task<T> AskAsync<T>(Query query)
        where T : QueryResult
    {
        var answer = await ReadAsync(query);
        if (answer.Rejection is { } rejection)
        {
            throw new BadRequestException(rejection.Message);
        }

        return (T)answer.Result!;
    }
}

/// <param name="Hits">The rows for the dashboard.</param>
/// <param name="Scanned">How many items this step has compared.</param>
/// <param name="Cursor">Null after the last step.</param>
internal sealed record FindStep(IReadOnlyList<object> Hits, long Scanned, string? Cursor)
{
    /// <summary>Whether the user's permissions exclude some items of this kind, if any exist.</summary>
    public bool IsRestricted { get; init; }

    /// <summary>In a search from newer to older items: the time of the last one.</summary>
    public long? ReachedUnixMs { get; init; }

    public IReadOnlyList<UnfinishedTopic> Unfinished { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>A topic whose events up to an offset were too old for the search box.</summary>
internal sealed record UnfinishedTopic(string Topic, long To, long Remaining, long? ReachedUnixMs);
