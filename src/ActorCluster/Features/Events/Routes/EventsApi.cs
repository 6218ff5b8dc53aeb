using ActorCluster.Client.Wire;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Grpc;
using ActorCluster.Machine.Wire;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Topics over HTTP. <see cref="EventRoutes"/> has the routes.</summary>
internal sealed class EventsApi(Replica replica)
{
    public async Task TopicsAsync(HttpContext context)
    {
        var page = NamePage.Of(context);
        var answer = await replica.ReadAsync(context, new TopicStatusQuery { Prefix = page.Prefix, From = page.From, Limit = page.ToRead });
        var topics = ((TopicStatuses)answer.Result!).Topics;
        var reply = new TopicsReply(topics.Take(page.Limit), page.Next(topics, each => each.Topic), IgnoredNames.InDescribedQuery(context));
        await HttpReads.WriteAsync(context, answer, reply);
    }

    public async Task TopicAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new TopicStatusQuery(context.Topic()));
        await (answer.Rejection is { } missing
            ? HttpReplies.FailAsync(context, missing)
            : HttpReads.WriteAsync(context, answer, ((TopicStatuses)answer.Result!).Topics[0]));
    }

    public async Task ConfigureAsync(HttpContext context)
    {
        var body = await context.JsonOrEmptyAsync();
        await OptionRequests.ApplyAsync(context, replica, new ConfigureTopic(context.Topic(), TypedBodies.Read<TopicOptions>(body)), body);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        await replica.TopicService.Calls.ChangeAsync(new DeleteTopic(context.Topic()), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new DeletedReply());
    }

    public async Task OffsetAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new OffsetQuery(context.Topic(), context.From()));
        await HttpReads.WriteAsync(context, answer, new OffsetReply(((OffsetResult)answer.Result!).Offset.Value));
    }

    public async Task PublishAsync(HttpContext context)
    {
        var (read, doubts) = CloudEventBodies.Takes(context.Request)
            ? (new Publish(context.Topic(), await CloudEventBodies.ReadAsync(context)), [])
            : EventBodies.Read(context.Topic(), await JsonBodies.ReadAsync(context), context.Request);
        var publish = WithIds(context.Request, [read])[0];
        if (context.Request.QueryString.HasValue && context.Request.Query.ContainsKey(EventBodies.Expected))
        {
            // An unset variable of a script must not make a publish without its condition.
            var expected = context.QueryNumber(EventBodies.Expected)
                ?? throw new BadRequestException($"the query parameter {EventBodies.Expected} is empty; give an offset, or leave it out");
            publish = publish with { ExpectedLast = new Offset(expected) };
        }

        var answer = (await replica.TopicService.PublishAsync(publish, context.RequestAborted)).EnsureSuccess();
        var reply = PublishedReply.Of(EventsTranslation.ToCore(answer.Results[0].Published));
        var warnings = CloudEventBodies.Warnings(context.Request, read.Events).Concat(doubts)
            .Concat(IgnoredNames.InDescribedQuery(context) ?? []);
        await HttpReplies.WriteAsync(context, reply with { Warnings = warnings.ForReply() }, StatusCodes.Status201Created);
    }

    public async Task PublishAllAsync(HttpContext context)
    {
        var batches = WithIds(context.Request, await EventBodies.ReadBatchesAsync(context));
        var published = await replica.TopicService.PublishAllAsync(batches, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new BatchesReply(published.Select(PublishedReply.Of)), StatusCodes.Status201Created);
    }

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

        var view = new EventSelection(context);
        var isMoving = start.Kind is not (StartKind.First or StartKind.Offset);
        var from = isMoving
            ? ((OffsetResult)(await replica.ReadAsync(context, new OffsetQuery(topic, start))).Result!).Offset
            : new Offset(Math.Max(1, start.Value));
        var isExact = start.Kind == StartKind.Offset;
        if (!EventSelection.IsStream(context.Request))
        {
            await PageAsync(context, from, isExact, view);
            return;
        }

        // Before the stream begins: a client that gets a stream takes its end for a lost connection and comes again.
        var calls = replica.TopicService.Calls;
        var kept = await calls.RepeatAsync(
            _ => calls.AskAsync<OffsetResult>(new OffsetQuery(topic, start), Consistency.Local, context.RequestAborted),
            context.RequestAborted);
        if (isExact && from < kept.First)
        {
            throw new EventsRemovedException(topic, from, kept.First);
        }

        // A damaged file fails here, while the answer can still have a status.
        var limits = replica.Settings.Events;
        var firstPage = new EventsQuery(topic, from, limits.MaxFetchEvents, limits.MaxFetchBytes) { SkipsRemoved = true };
        await replica.ReadAsync(firstPage, Consistency.Local, context.RequestAborted);

        if (replica.View.ClusterId is not 0 and var cluster)
        {
            context.Response.Headers[FollowedCluster.Header] = $"{cluster:x16}";
        }

        await StreamAsync(context, from, skipsRemoved: start.Kind == StartKind.First, isMoving ? from.Value - 1 : null, view);
    }

    /// <summary>The topic's last offset, if a majority confirms that it is less than <paramref name="offset"/>.</summary>
    private async Task<long?> EndBeforeAsync(string topic, long offset, CancellationToken cancellation)
    {
        try
        {
            return await LastAsync(Consistency.Local) < offset && replica.View.Member.Leader is not null
                && await LastAsync(Consistency.Linearizable) is var last && last < offset ? last : null;
        }
        catch (ReadUnavailableException)
        {
            return null; // This node may only be behind.
        }

        async Task<long> LastAsync(Consistency level) =>
            (await replica.TopicService.Calls.AskAsync<OffsetResult>(new OffsetQuery(topic, StartAt.Now), level, cancellation))
                .Offset.Value - 1;
    }

    /// <summary>With the header <c>Idempotency-Key: ID</c>, events without an ID are named by their place: ID, ID#2, ID#3.</summary>
    public IReadOnlyList<Publish> WithIds(HttpRequest request, IReadOnlyList<Publish> batches)
    {
        if (request.Headers["Idempotency-Key"].ToString() is not { Length: > 0 } id)
        {
            return batches;
        }

        var (count, most) =
            (batches.Sum(batch => batch.Events.Count(each => each.MessageId.Length == 0)), replica.Settings.Requests.MaxBytes);
        if ((long)count * id.Length > most)
        {
            throw new BadRequestException(
                $"the Idempotency-Key goes into each of {count} events; actorcluster.requests.max-bytes allows commands of {most} bytes",
                StatusCodes.Status413PayloadTooLarge);
        }

        var place = 0;
        return [.. batches.Select(batch => batch with { Events = [.. batch.Events.Select(each => Named(each, id, ++place))] })];

        static NewEvent Named(NewEvent each, string id, int place) =>
            each.MessageId.Length > 0 ? each : each with { MessageId = place == 1 ? id : $"{id}#{place}" };
    }

    /// <summary>A client that sends <c>hasleader</c> knows other nodes: its stream ends when this one can get no new events.</summary>
    private async Task StreamAsync(HttpContext context, Offset from, bool skipsRemoved, long? lastId, EventSelection view)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        using var memory = new SubscriberMemory(replica.Node.Subscribers, context.Abort);
        var pages = replica.TopicService.PagesAsync(context.Topic(), from, skipsRemoved, ended.Token, memory);
        var writing = EventStream.WriteAsync(context, pages, memory, lastId, view);
        if (LeaderLoss.EndsCall(context.Request))
        {
            await Task.WhenAny(writing, LeaderLoss.WaitAsync(replica.View, ended.Token));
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

    private async Task PageAsync(HttpContext context, Offset from, bool isExact, EventSelection view)
    {
        var max = (int)Math.Clamp(context.QueryNumber("max") ?? EventRequests.DefaultPage, 1, replica.Settings.Events.MaxFetchEvents);
        if (view.OnlyKey is { } key && await TryIndexAsync(context, key, from, max, view))
        {
            return;
        }

        var scanned = view.IsFiltered ? replica.Settings.Events.MaxFetchEvents : max;
        var query = new EventsQuery(context.Topic(), from, scanned, replica.Settings.Events.MaxFetchBytes) { SkipsRemoved = true };
        var answer = await replica.ReadAsync(context, query);
        var page = (EventsResult)answer.Result!;
        if (isExact && from < page.First)
        {
            throw new EventsRemovedException(query.Topic, from, page.First);
        }

        EventReply[] events = [.. view.Of(page.Events).Take(max)];
        var next = events.Length == max ? events[^1].Event.Offset.Next.Value
            : page.Events is [.., var last] ? last.Offset.Next.Value
            : Math.Max(from.Value, page.First.Value);
        var reply = new PageReply(events, page.Last.Value, page.First.Value, next, IgnoredNames.InDescribedQuery(context));
        await HttpReads.WriteAsync(context, answer, reply);
    }

    /// <summary>Answers from the topic's index if it has one. Events that were removed before it was indexed are left to a scan.</summary>
    private async Task<bool> TryIndexAsync(HttpContext context, string key, Offset from, int max, EventSelection view)
    {
        if (replica.View.Counts?.IsIndexed(context.Topic()) != true)
        {
            return false;
        }

        var query = new StreamQuery(context.Topic(), key, max, replica.Settings.Events.MaxFetchBytes) { FromOffset = from.Value };
        var answer = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        if (answer.Result is not StreamPage page || from.Value < page.FirstOffset)
        {
            return false;
        }

        var next = page.NextVersion is null ? Math.Max(from.Value, page.LastOffset + 1) : page.Events[^1].Event.Offset.Next.Value;
        var events = view.Of(page.Events.Select(each => each.Event));
        ReadHeaders.Prove(context.Response.Headers, answer);
        await HttpReads.WriteAsync(
            context, answer, new PageReply(events, page.LastOffset, page.FirstOffset, next, IgnoredNames.InDescribedQuery(context)));
        return true;
    }
}
