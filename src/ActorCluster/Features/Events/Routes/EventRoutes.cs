using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Routing.AccessRule;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Events.Routes;

/// <summary>The routes of topics and consumer groups, each with what the OpenAPI document says of it.</summary>
internal static class EventRoutes
{
    private const string Topic = "/v1/topics/{topic}";
    private const string Group = Topic + "/groups/{group}";

    private static readonly (string Verb, Settlement Outcome, string Summary)[] Settlements =
    [
        ("complete", Settlement.Acknowledge, "Acknowledges received events, one by one or up to an offset"),
        ("refuse", Settlement.Refuse, "Reports a failed attempt: the events come again after a delay"),
        ("dead-letter", Settlement.DeadLetter, "Makes received events dead letters at once"),
        ("extend", Settlement.Extend, "Keeps received events for longer"),
        ("release", Settlement.Release, "Gives received events back without using an attempt"),
    ];

    public static readonly QueryParameter IdempotencyKey =
        new("Idempotency-Key", typeof(string)) { Description = "Gives message IDs to events that have none" };

    private static readonly QueryParameter From = new("from", typeof(string)) { Description = "first, last, now, an offset or a time" };

    // The node does without "envelope" and "stream". A generated client that left them out would lose message IDs, or wait for ever.
    private static readonly QueryParameter Envelope = new(EventBodies.Envelope, typeof(bool))
    {
        IsRequired = true,
        Description = "Give true. Otherwise an object with messageId, headers or expectedLastOffset is stored whole as an event's data",
    };

    private static readonly QueryParameter[] Reading =
    [
        new("stream", typeof(bool)) { IsRequired = true, Description = "false: a page; true: server-sent events without an end" },
        From,
        new("max", typeof(int)),
        new("type", typeof(string[])),
        new("key", typeof(string[])),
        new("named", typeof(bool)) { Description = "false: a stream leaves out the field 'event'" },
        new("positions", typeof(bool)) { Description = "true: a stream sends an ID without an event as 'actorcluster.position'" },
        QueryParameter.OneOf("format", "cloudevents"),
    ];

    /// <summary>For a member of the route's consumer group.</summary>
    public static AccessRule OfGroup { get; } =
        Request(ValueTask (caller, context) => CheckGroupAsync(caller, context.RouteValue("topic"), context.RouteValue("group")));

    /// <summary>For a list of the topics that have the query's prefix. It must leave out those that the caller may not read.</summary>
    public static AccessRule OfPrefix { get; } =
        Request((caller, context) => caller.RequireReadingSome(AllUnder($"+topics/{context.Request.Query["prefix"]}")));

    private static AccessRule OfManager { get; } = Request((caller, context) => caller.RequireManager(context.Topic()));

    private static AccessRule OfGroupManager { get; } =
        Request(ValueTask (caller, context) => ManagementPermissions.RequireGroupManagerAsync(caller, context.Topic(), context.Group()));

    private static AccessRule OfGroupSettings { get; } = Request(CheckGroupSettingsAsync);

    /// <summary>A consumer that does not manage its topic may still create its group, and make its dead letters block their keys.</summary>
    private static AccessRule OfGroupUpdate { get; } = Request(async ValueTask (caller, context) =>
    {
        var isManager = caller.Grants.AllowManaging(NamedPermissions.ManagementOf(context.Topic()));
        if (!isManager && OptionRequests.OnlyBlocksKeys(await PeekAsync(context, request => request.JsonOrEmptyAsync().AsTask())))
        {
            await CheckGroupAsync(caller, context.Topic(), context.Group());
            return;
        }

        await CheckGroupSettingsAsync(caller, context);
    });

    /// <summary>A transaction can span topics, so managing one of them is not enough to abort it.</summary>
    private static AccessRule OfTransaction { get; } = Request(async ValueTask (caller, context) =>
    {
        var body = await PeekAsync(context, request => request.BodyAsync<AbortBody>());
        caller.Require(KeyAccess.Write, Named($"+transactions/{body.Id}"));
    });

    /// <summary>An import decides which groups get its events, and its response tells which streams the topic has.</summary>
    private static AccessRule OfImporter { get; } = Call<P.ImportRequest>((caller, call) =>
    {
        caller.RequireManager(call.Topic);
        caller.Require(KeyAccess.ReadWrite, Named($"+topics/{call.Topic}"));
    });

    public static void Declare(GrpcRoutes<TopicsService> topics)
    {
        // This parser keeps unknown fields, so that they are refused.
        var writes = Call<P.PublishRequest>((caller, call) => caller.Require(KeyAccess.Write, Named($"+topics/{call.Topic}")));
        topics.Direct("Publish", service => service.PublishAsync, writes with { Parser = P.PublishRequest.Parser }, Audited.No);
        var reads = Call<P.ReadStreamsRequest>((caller, call) => caller.Require(KeyAccess.Read, Named($"+topics/{call.Topic}"))) with
        {
            Level = (call, _) => LevelOfRead(call, Consistency.Linearizable),
        };
        topics.Direct("ReadStreams", service => service.ReadStreamsAsync, reads, Audited.No);
        topics.Method(
            "Subscribe", Local(Call<P.SubscribeRequest>((caller, call) => caller.Require(KeyAccess.Read, Named($"+topics/{call.Topic}")))),
            Audited.No);
        topics.Direct("Receive", service => service.ReceiveAsync,
            Call<P.ReceiveRequest>((caller, call) => CheckGroupAsync(caller, call.Topic, call.Group)), Audited.No);
        topics.Direct("Acknowledge", service => service.AcknowledgeAsync,
            Call<P.AcknowledgeRequest>((caller, call) => CheckGroupAsync(caller, call.Topic, call.Group)), Audited.No);
        topics.Direct("Import", service => service.ImportAsync, OfImporter, Audited.As("topic.import"));
    }

    public static void Declare(HttpRoutes<EventsApi> web, HttpRoutes<EventReadsApi> reads)
    {
        web.Route("GET", "/v1/topics", api => api.TopicsAsync, OfPrefix, Audited.No,
            new("listTopics", "Lists the topics", typeof(TopicsReply)) { Query = NamePage.Parameters, IsRead = true });
        web.Strict("GET", Topic, api => api.TopicAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("getTopic", "Shows a topic", typeof(TopicStatus)) { IsRead = true });
        web.Strict("PUT", Topic, api => api.ConfigureAsync, OfManager, Audited.As("topic.configure"),
            Configuring("configureTopic", "Creates a topic or replaces its options", typeof(TopicOptions)));
        web.Strict("PATCH", Topic, api => api.ConfigureAsync, OfManager, Audited.As("topic.configure"),
            Configuring("updateTopic", "Creates a topic or changes some of its options", typeof(Client.TopicSettings)));
        web.Strict("DELETE", Topic, api => api.DeleteAsync, OfManager, Audited.As("topic.delete"),
            new("deleteTopic", "Deletes a topic with its events and groups", typeof(DeletedReply)));
        web.Strict("POST", Topic + "/transactions/abort", api => api.AbortAsync, OfTransaction, Audited.As("topic.abort-transaction"),
            new("abortTransaction", "Aborts an open Kafka transaction in all its topics", typeof(AbortedReply), typeof(AbortBody)));
        web.Strict("GET", Topic + "/offset", api => api.OffsetAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("findOffset", "Finds the offset for a time or word", typeof(OffsetReply)) { Query = [From], IsRead = true });
        web.Route("POST", Topic + "/events", api => api.PublishAsync, Needs(KeyAccess.Write, "+topics/{topic}"), Audited.No,
            new("publish", "Publishes events: all or none", typeof(PublishedReply), typeof(PublishBody))
            {
                Query = [Envelope, new(EventBodies.Expected, typeof(long))],
                Headers = [IdempotencyKey, .. CloudEventBodies.Headers],
                OtherBodies =
                [
                    (Events.CloudEventJson.MediaType, typeof(RouteShapes.NewCloudEvent)),
                    (CloudEventBodies.BatchType, typeof(RouteShapes.NewCloudEvent[])),
                ],
                Statuses = [201],
            });
        reads.Route("GET", Topic + "/events", api => api.ReadAsync,
            Needs(KeyAccess.Read, "+topics/{topic}") with { IsStream = EventSelection.IsStream },
            Audited.No,
            new("readEvents", "Reads a page or a stream of events", typeof(RouteShapes.Either<PageReply, RouteShapes.CloudEventPage>))
            {
                Query = Reading,
                Headers =
                [
                    new("Last-Event-ID", typeof(long)) { Description = "Goes on after this offset" },
                    QueryParameter.OneOf("hasleader", "true") with { Description = "Ends a stream when its node knows no leader" },
                ],
                AlsoAs = "text/event-stream",
                IsRead = true,
            });
        web.Strict("POST", "/v1/events", api => api.PublishAllAsync, Request(CheckBatchesAsync), Audited.No,
            new("publishAll", "Publishes to several topics: all events or none", typeof(BatchesReply), typeof(BatchesBody))
            {
                Headers = [IdempotencyKey],
                Statuses = [201],
            });
    }

    public static void Declare(HttpRoutes<GroupsApi> web)
    {
        web.Strict("GET", Topic + "/groups", api => api.ListAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("listGroups", "Lists a topic's consumer groups", typeof(GroupsReply)) { Query = NamePage.Parameters, IsRead = true });
        web.Route("GET", Group, api => api.ShowAsync, Needs(KeyAccess.Read, "+topics/{topic}"), Audited.No,
            new("getGroup", "Shows a consumer group", typeof(GroupReply)) { IsRead = true });
        web.Strict("PUT", Group, api => api.ConfigureAsync, OfGroupSettings, Audited.As("group.configure"),
            Configuring("configureGroup", "Creates a group or replaces its options", typeof(GroupOptions), From));
        web.Strict("PATCH", Group, api => api.ConfigureAsync, OfGroupUpdate, Audited.As("group.configure"),
            Configuring("updateGroup", "Creates a group or changes some of its options", typeof(Client.GroupSettings), From));
        web.Strict("DELETE", Group, api => api.DeleteAsync, OfGroupManager, Audited.As("group.delete"),
            new("deleteGroup", "Deletes a consumer group", typeof(DeletedReply)));
        web.Strict("POST", Group + "/receive", api => api.ReceiveAsync, OfGroup with { MayWait = true }, Audited.No,
            new("receive", "Delivers a member's next events", typeof(ReceivedReply), typeof(ReceiveBody)));
        foreach (var (verb, outcome, summary) in Settlements)
        {
            web.Strict("POST", $"{Group}/{verb}", api => context => api.SettleAsync(context, outcome), OfGroup, Audited.No,
                new(JsonNamingPolicy.CamelCase.ConvertName($"{outcome}"), summary, typeof(SettledReply), typeof(SettleBody)));
        }

        web.Strict("POST", Group + "/declare", api => api.DeclareAsync, OfGroup, Audited.No,
            new("declareInterest", "Declares which events a member wants", typeof(DeclaredReply), typeof(DeclareBody)));
        web.Strict("POST", Group + "/leave", api => api.LeaveAsync, OfGroup, Audited.No,
            new("leaveGroup", "Removes a member from its group", typeof(PositionReply), typeof(LeaveBody)));
        web.Strict("POST", Group + "/seek", api => api.SeekAsync, OfGroup, Audited.As("group.seek"),
            new("seekGroup", "Moves a group", typeof(PositionReply), typeof(SeekBody)));
        web.Strict("POST", Group + "/pause", api => context => api.PauseAsync(context, isPaused: true), OfGroup, Audited.As("group.pause"),
            new("pauseGroup", "Stops a group's deliveries", typeof(PositionReply)) { CanBeUnchanged = true });
        web.Strict("POST", Group + "/resume", api => context => api.PauseAsync(context, isPaused: false), OfGroup,
            Audited.As("group.resume"),
            new("resumeGroup", "Resumes a group's deliveries", typeof(PositionReply)) { CanBeUnchanged = true });
        web.Strict("POST", Group + "/dismiss", api => api.DismissAsync, OfGroup, Audited.As("group.dismiss"),
            new("dismissMissedEvents", "Resets a group's count of missed events, and so ends their warning", typeof(PositionReply))
            {
                CanBeUnchanged = true,
            });
        web.Strict("POST", Group + "/redrive", api => api.RedriveAsync, OfGroup, Audited.As("group.redrive"),
            new("redrive", "Hands dead letters to their group again, or discards them", typeof(RedrivenReply), typeof(RedriveBody))
            {
                CanBeUnchanged = true,
                IsBodyOptional = true,
            });
        web.Route("POST", Group + "/fetch", api => api.FetchAsync, OfGroup with { MayWait = true }, Audited.No,
            new("fetchExclusive", "Delivers events to an exclusive member", typeof(FetchedReply), typeof(FetchBody)));
        web.Route("POST", Group + "/ack", api => api.AcknowledgeAsync, OfGroup, Audited.No,
            new("acknowledgeExclusive", "Acknowledges all fetched events up to an offset", typeof(PositionReply), typeof(AckBody)));
    }

    private static RouteDescription Configuring(string id, string summary, Type options, params QueryParameter[] query) =>
        new(id, summary, typeof(ConfiguredReply), options) { IsBodyOptional = true, Query = query, Statuses = [200, 201] };

    private static async ValueTask CheckGroupSettingsAsync(Caller caller, HttpContext context)
    {
        await ManagementPermissions.RequireGroupManagerAsync(caller, context.Topic(), context.Group());
        var options = await PeekAsync(context, request => request.BodyAsync<GroupOptions>());
        ManagementPermissions.RequireOptions(caller, context.Topic(), options);
    }

    private static async ValueTask CheckBatchesAsync(Caller caller, HttpContext context)
    {
        foreach (var batch in await PeekAsync(context, EventBodies.ReadBatchesAsync))
        {
            caller.Require(KeyAccess.Write, Named($"+topics/{batch.Topic}"));
        }
    }
}
