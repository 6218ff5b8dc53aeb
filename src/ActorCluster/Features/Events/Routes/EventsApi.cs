using ActorCluster.Access;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Manages topics and publishes to them over HTTP. <see cref="EventRoutes"/> has the routes.</summary>
internal sealed class EventsApi(IReplica replica, TopicService topics, RequestSettings limits, TimeProvider time)
{
    public async Task TopicsAsync(HttpContext context)
    {
        var page = NamePage.Of(context);
        var query = new TopicStatusQuery { Prefix = page.Prefix, From = page.From, Limit = page.ToRead };
        var viewer = new Viewer(context.Features.Get<Caller>()?.Grants);
        var answer = await replica.ReadAsync(context, query with { Includes = viewer.MayReadTopic });
        var found = ((TopicStatuses)answer.Result!).Topics;
        var reply = new TopicsReply(found.Take(page.Limit), page.Next(found, each => each.Topic), IgnoredNames.InDescribedQuery(context));
        await HttpReads.WriteAsync(context, answer, reply);
    }

    public async Task TopicAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new TopicStatusQuery(context.Topic()));
        if (answer.Rejection is { } missing)
        {
            await HttpReplies.FailAsync(context, missing);
            return;
        }

        var status = ((TopicStatuses)answer.Result!).Topics[0];
        var query = new OpenTransactionsQuery(status.Topic);
        var open = (await topics.Calls.AskAsync<Found<OpenTransaction[]>>(query, Consistency.Local, context.RequestAborted)).Value;
        await HttpReads.WriteAsync(context, answer, status with { OpenTransactions = open is [] ? null : open });
    }

    public async Task AbortAsync(HttpContext context)
    {
        var abort = new AbortTransaction(context.Topic(), (await context.BodyAsync<AbortBody>()).Id);
        var command = CommandBytes.Of(time.GetUtcNow(), WireOperations.Of(abort));
        (await replica.ExecuteAsync(command, context.RequestAborted)).EnsureSuccess();
        await HttpReplies.WriteAsync(context, new AbortedReply());
    }

    public async Task ConfigureAsync(HttpContext context)
    {
        var body = await context.JsonOrEmptyAsync();
        var configure = new ConfigureTopic(context.Topic(), TypedBodies.Read<TopicOptions>(body));
        await OptionRequests.ApplyAsync(context, topics.Calls, configure, body);
    }

    public async Task DeleteAsync(HttpContext context)
    {
        await topics.Calls.ChangeAsync(new DeleteTopic(context.Topic()), context.RequestAborted);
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
        var publish = IdempotencyKeys.WithIds(context.Request, [read], limits)[0];
        if (context.Request.QueryString.HasValue && context.Request.Query.ContainsKey(EventBodies.Expected))
        {
            // An unset variable of a script must not make a publish without its condition.
            var expected = context.QueryNumber(EventBodies.Expected)
                ?? throw new BadRequestException($"the query parameter {EventBodies.Expected} is empty; give an offset, or leave it out");
            publish = publish with { ExpectedLast = new Offset(expected) };
        }

        var answer = (await topics.PublishAsync(publish, context.RequestAborted)).EnsureSuccess();
        var reply = PublishedReply.Of(EventsTranslation.ToCore(answer.Results[0].Published));
        var warnings = CloudEventBodies.Warnings(context.Request, read.Events).Concat(doubts)
            .Concat(IgnoredNames.InDescribedQuery(context) ?? []);
        await HttpReplies.WriteAsync(context, reply with { Warnings = warnings.ForReply() }, StatusCodes.Status201Created);
    }

    public async Task PublishAllAsync(HttpContext context)
    {
        var batches = IdempotencyKeys.WithIds(context.Request, await EventBodies.ReadBatchesAsync(context), limits);
        var published = await topics.PublishAllAsync(batches, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new BatchesReply(published.Select(PublishedReply.Of)), StatusCodes.Status201Created);
    }
}
