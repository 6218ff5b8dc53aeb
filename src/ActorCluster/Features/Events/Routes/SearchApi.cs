using System.Text.Json.Serialization;
using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Search;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Events.Routes;

/// <summary>Searches a topic over HTTP. Each request is one step, so a client cancels by not asking, and continues at any node.</summary>
internal sealed class SearchApi(IReplica replica, TopicService topics, AccessGate gate, TimeProvider time)
{
    public static void Declare(HttpRoutes<SearchApi> web) => web.Strict(
        "GET", "/v1/topics/{topic}/search", api => api.SearchAsync, Needs(KeyAccess.Read, "+topics/{topic}") with { MayWait = true },
        Audited.No,
        new("searchEvents", "Returns one page of a search or a live tail", typeof(SearchReply))
        {
            Query = SearchRequest.Parameters,
            IsRead = true,
        });

    public async Task SearchAsync(HttpContext context)
    {
        var request = SearchRequest.Read(context, topics.Settings);
        using var news = topics.NewsOf(request.Query.Topic);
        var answer = await replica.ReadAsync(context, request.Query);
        var step = (SearchStep)answer.Result!;
        if (request is { Follows: true, Wait.Ticks: > 0 } && step.Readable.Last == request.KnownOffset)
        {
            await news.WaitAsync(request.Wait, time, context.RequestAborted);
            answer = await replica.ReadAsync(context, request.Query);
            step = (SearchStep)answer.Result!;
        }

        if (RejectionOf(request, step) is { } rejection)
        {
            await HttpReplies.FailAsync(context, rejection);
            return;
        }

        var events = step.Hits.Select(hit => new EventReply(hit.Event, Kafka: hit.Kafka));
        var lost = step.Lost is null ? 0 : step.Lost.Last - step.Lost.First + 1;
        var reply = new SearchReply(events, step.Scanned, step.Rest.Length, request.CursorAfter(step), lost, [.. Warnings(request, step)]);
        await HttpReads.WriteAsync(context, answer, reply with { Settled = await FindSettledAsync(context, request.Query.Topic, step) });
    }

    private async Task<long[]?> FindSettledAsync(HttpContext context, string topic, SearchStep step)
    {
        var copies = step.Hits.Select(hit => hit.Event).Where(each => DeadLetterEvents.OriginOf(each) is not null).ToList();
        if (copies.Count == 0)
        {
            return null;
        }

        var viewer = new Viewer(gate.GrantsOf(context));
        var query = new SettledCopiesQuery(topic, copies, viewer.MayReadTopic);
        return [.. (await topics.Calls.AskAsync<SettledCopies>(query, Consistency.Local, context.RequestAborted)).HasOriginal.Keys];
    }

    private static Rejection? RejectionOf(SearchRequest request, SearchStep step)
    {
        var topic = request.Query.Topic;
        if (!step.TopicExists && !request.Follows)
        {
            return new(RejectionReason.NotFound, $"there is no topic '{topic}'");
        }

        if (request.KnownOffset > step.Readable.Last)
        {
            return new(
                RejectionReason.FutureRevision,
                $"topic '{topic}' ends at offset {step.Readable.Last}, before the cursor; "
                + "perhaps this node is behind, or the cluster was restored from a backup");
        }

        return null;
    }

    /// <summary>The reasons why the result may lack events that the user expects.</summary>
    private static IEnumerable<string> Warnings(SearchRequest request, SearchStep step)
    {
        if (step.Lost is { } lost)
        {
            yield return lost.Message;
        }

        var removed = request.Query.Offsets.Within(new(1, step.Readable.First - 1));
        if (request.IsContinued && removed.Length > 0)
        {
            yield return $"offsets {removed.First} to {removed.Last} were removed before the search reached them";
        }

        if (request is { IsContinued: false, Follows: false } && step.HasOpenTransaction && request.Query.Offsets.Last > step.Readable.Last)
        {
            yield return $"the events after offset {step.Readable.Last} wait for an open Kafka transaction, and are not searched";
        }

        if (!request.IsContinued && step.FilterProblem is { } problem)
        {
            yield return problem;
        }
    }
}

internal sealed record SearchReply(
    IEnumerable<EventReply> Events, long Scanned, long Remaining, string? Cursor, long Lost, string[] Warnings)
{
    /// <summary>In a dead-letter topic: the offsets of the events that were redriven or discarded since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? Settled { get; init; }
}
