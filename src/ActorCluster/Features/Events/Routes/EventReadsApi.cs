using ActorCluster.Client.Wire;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Reads a topic over HTTP, as a page or as server-sent events. <see cref="EventRoutes"/> has the route.</summary>
internal sealed class EventReadsApi(IReplica replica, TopicService topics, NodeView view, MemoryBudget subscribers, EventSettings limits)
{
    public async Task ReadAsync(HttpContext context)
    {
        var (topic, start) = (context.Topic(), context.From());
        if (long.TryParse(context.Request.Headers["Last-Event-ID"], out var seen) && seen is >= 0 and < long.MaxValue)
        {
            if (await EndBeforeAsync(topic, seen, context.RequestAborted) is { } last)
            {
                // The client would miss all new events up to the offset that it has seen.
                var message = $"Last-Event-ID is {seen}, but topic '{topic}' ends at offset {last}; "
                    + "perhaps the cluster was restored from a backup";
                await HttpReplies.FailAsync(context, new Failure { Code = Failure.Types.Code.FutureRevision, Message = message });
                return;
            }

            start = StartAt.Offset(Math.Max(start.Kind == StartKind.Offset ? start.Value : 0, seen + 1));
        }

        var selection = new EventSelection(context);
        var isMoving = start.Kind is not (StartKind.First or StartKind.Offset);
        var from = isMoving
            ? ((OffsetResult)(await replica.ReadAsync(context, new OffsetQuery(topic, start))).Result!).Offset
            : new Offset(Math.Max(1, start.Value));
        var isExact = start.Kind == StartKind.Offset;
        if (!EventSelection.IsStream(context.Request))
        {
            await PageAsync(context, from, isExact, selection);
            return;
        }

        // Before the stream begins: a client that gets a stream takes its end for a lost connection and comes again.
        var calls = topics.Calls;
        var kept = await calls.RepeatAsync(
            _ => calls.AskAsync<OffsetResult>(new OffsetQuery(topic, start), Consistency.Local, context.RequestAborted),
            context.RequestAborted);
        if (isExact && from < kept.First)
        {
            throw new EventsRemovedException(topic, from, kept.First);
        }

        // A damaged file fails here, while the answer can still have a status.
        var firstPage = new EventsQuery(topic, from, limits.MaxFetchEvents, limits.MaxFetchBytes) { SkipsRemoved = true };
        await replica.ReadAsync(firstPage, Consistency.Local, context.RequestAborted);

        if (view.ClusterId is not 0 and var cluster)
        {
            context.Response.Headers[FollowedCluster.Header] = $"{cluster:x16}";
        }

        await StreamAsync(context, from, skipsRemoved: start.Kind == StartKind.First, isMoving ? from.Value - 1 : null, selection);
    }

    /// <summary>The topic's last offset, if a majority confirms that it is less than <paramref name="offset"/>.</summary>
    private async Task<long?> EndBeforeAsync(string topic, long offset, CancellationToken cancellation)
    {
        try
        {
            return await LastAsync(Consistency.Local) < offset && view.Member.Leader is not null
                && await LastAsync(Consistency.Linearizable) is var last && last < offset ? last : null;
        }
        catch (ReadUnavailableException)
        {
            return null; // This node may only be behind.
        }

        async Task<long> LastAsync(Consistency level) =>
            (await topics.Calls.AskAsync<OffsetResult>(new OffsetQuery(topic, StartAt.Now), level, cancellation))
                .Offset.Value - 1;
    }

    /// <summary>A client that sends <c>hasleader</c> knows other nodes: its stream ends when this one can get no new events.</summary>
    private async Task StreamAsync(HttpContext context, Offset from, bool skipsRemoved, long? lastId, EventSelection selection)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        using var memory = new SubscriberMemory(subscribers, context.Abort);
        var pages = topics.PagesAsync(context.Topic(), from, skipsRemoved, ended.Token, memory);
        var writing = EventStream.WriteAsync(context, pages, memory, lastId, selection);
        if (LeaderLoss.EndsCall(context.Request.Headers))
        {
            await Task.WhenAny(writing, LeaderLoss.WaitAsync(view, ended.Token));
            await ended.CancelAsync();
        }

        try
        {
            await writing;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested && !context.RequestAborted.IsCancellationRequested)
        {
            await context.Response.WriteAsync(": this node knows no leader\n\n", context.RequestAborted);
        }
    }

    private async Task PageAsync(HttpContext context, Offset from, bool isExact, EventSelection selection)
    {
        var max = (int)Math.Clamp(context.QueryNumber("max") ?? EventRequests.DefaultPage, 1, limits.MaxFetchEvents);
        if (selection.OnlyKey is { } key && await TryIndexAsync(context, key, from, max, selection))
        {
            return;
        }

        var scanned = selection.IsFiltered ? limits.MaxFetchEvents : max;
        var query = new EventsQuery(context.Topic(), from, scanned, limits.MaxFetchBytes) { SkipsRemoved = true };
        var answer = await replica.ReadAsync(context, query);
        var page = (EventsResult)answer.Result!;
        if (isExact && from < page.First)
        {
            throw new EventsRemovedException(query.Topic, from, page.First);
        }

        EventReply[] events = [.. selection.Of(page.Events).Take(max)];
        var next = events.Length == max ? events[^1].Event.Offset.Next.Value
            : page.Events is [.., var last] ? last.Offset.Next.Value
            : Math.Max(from.Value, page.First.Value);
        var reply = new PageReply(events, page.Last.Value, page.First.Value, next, IgnoredNames.InDescribedQuery(context));
        await HttpReads.WriteAsync(context, answer, reply);
    }

    /// <summary>Answers from the topic's index if it has one. Events that were removed before it was indexed are left to a scan.</summary>
    private async Task<bool> TryIndexAsync(HttpContext context, string key, Offset from, int max, EventSelection selection)
    {
        if (view.Counts?.IsIndexed(context.Topic()) != true)
        {
            return false;
        }

        var query = new StreamQuery(context.Topic(), key, max, limits.MaxFetchBytes) { FromOffset = from.Value };
        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        if (answer.Result is not StreamPage page || from.Value < page.FirstOffset)
        {
            return false;
        }

        var next = page.NextVersion is null ? Math.Max(from.Value, page.LastOffset + 1) : page.Events[^1].Event.Offset.Next.Value;
        var events = selection.Of(page.Events.Select(each => each.Event));
        ReadHeaders.Prove(context.Response.Headers, answer);
        await HttpReads.WriteAsync(
            context, answer, new PageReply(events, page.LastOffset, page.FirstOffset, next, IgnoredNames.InDescribedQuery(context)));
        return true;
    }
}
