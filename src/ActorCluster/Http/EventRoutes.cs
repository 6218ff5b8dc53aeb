using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Http.Commits;
using ActorCluster.Machine.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http;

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

    private static readonly QueryParameter IdempotencyKey =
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

    public static void Map(IEndpointRouteBuilder web, ClusterNode node)
    {
        MapTopics(web, new EventsApi(node));
        MapGroups(web, new GroupsApi(node));
        web.Strict("POST", "/v1/commit", new CommitApi(node).CommitAsync,
            new("commit", "Writes keys, publishes and starts sagas: all or nothing", typeof(CommitReply), typeof(CommitBody))
            {
                Headers = [IdempotencyKey],
            });
    }

    private static void MapTopics(IEndpointRouteBuilder web, EventsApi api)
    {
        web.Route("GET", "/v1/topics", api.TopicsAsync,
            new("listTopics", "Lists the topics", typeof(TopicsReply)) { Query = NamePage.Parameters, IsRead = true });
        web.Strict("GET", Topic, api.TopicAsync, new("getTopic", "Shows a topic", typeof(TopicStatus)) { IsRead = true });
        web.Strict("PUT", Topic, api.ConfigureAsync,
            new("configureTopic", "Creates a topic or replaces its options", typeof(ConfiguredReply), typeof(TopicOptions))
            {
                IsBodyOptional = true,
                Statuses = [200, 201],
            });
        web.Strict("PATCH", Topic, api.ConfigureAsync,
            new("updateTopic", "Creates a topic or changes some of its options", typeof(ConfiguredReply), typeof(Client.TopicSettings))
            {
                IsBodyOptional = true,
                Statuses = [200, 201],
            });
        web.Strict("DELETE", Topic, api.DeleteAsync,
            new("deleteTopic", "Deletes a topic with its events and groups", typeof(DeletedReply)));
        web.Strict("GET", Topic + "/offset", api.OffsetAsync,
            new("findOffset", "Finds the offset of a start", typeof(OffsetReply)) { Query = [From], IsRead = true });
        web.Route("POST", Topic + "/events", api.PublishAsync,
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
        web.Route("GET", Topic + "/events", api.ReadAsync,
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
        web.Strict("POST", "/v1/events", api.PublishAllAsync,
            new("publishAll", "Publishes to several topics: all events or none", typeof(BatchesReply), typeof(BatchesBody))
            {
                Headers = [IdempotencyKey],
                Statuses = [201],
            });
    }

    private static void MapGroups(IEndpointRouteBuilder web, GroupsApi api)
    {
        web.Strict("GET", Topic + "/groups", api.ListAsync,
            new("listGroups", "Lists a topic's consumer groups", typeof(GroupsReply)) { Query = NamePage.Parameters, IsRead = true });
        web.Route("GET", Group, api.ShowAsync, new("getGroup", "Shows a consumer group", typeof(GroupReply)) { IsRead = true });
        web.Strict("PUT", Group, api.ConfigureAsync,
            new("configureGroup", "Creates a group or replaces its options", typeof(ConfiguredReply), typeof(GroupOptions))
            {
                IsBodyOptional = true,
                Query = [From],
                Statuses = [200, 201],
            });
        web.Strict("PATCH", Group, api.ConfigureAsync,
            new("updateGroup", "Creates a group or changes some of its options", typeof(ConfiguredReply), typeof(Client.GroupSettings))
            {
                IsBodyOptional = true,
                Query = [From],
                Statuses = [200, 201],
            });
        web.Strict("DELETE", Group, api.DeleteAsync, new("deleteGroup", "Deletes a consumer group", typeof(DeletedReply)));
        web.Strict("POST", Group + "/receive", api.ReceiveAsync,
            new("receive", "Hands a member the next events of its keys", typeof(ReceivedReply), typeof(ReceiveBody)));
        foreach (var (verb, outcome, summary) in Settlements)
        {
            web.Strict("POST", $"{Group}/{verb}", context => api.SettleAsync(context, outcome),
                new(JsonNamingPolicy.CamelCase.ConvertName($"{outcome}"), summary, typeof(SettledReply), typeof(SettleBody)));
        }

        web.Strict("POST", Group + "/leave", api.LeaveAsync,
            new("leaveGroup", "Gives up a member's keys", typeof(PositionReply), typeof(LeaveBody)));
        web.Strict("POST", Group + "/seek", api.SeekAsync, new("seekGroup", "Moves a group", typeof(PositionReply), typeof(SeekBody)));
        web.Strict("POST", Group + "/redrive", api.RedriveAsync,
            new("redrive", "Hands dead letters to their group again, or discards them", typeof(RedrivenReply), typeof(RedriveBody))
            {
                IsBodyOptional = true,
            });
        web.Route("POST", Group + "/fetch", api.FetchAsync,
            new("fetchExclusive", "Hands the next events to one member alone", typeof(FetchedReply), typeof(FetchBody)));
        web.Route("POST", Group + "/ack", api.AcknowledgeAsync,
            new("acknowledgeExclusive", "Acknowledges all fetched events up to an offset", typeof(PositionReply), typeof(AckBody)));
    }

    private static void Strict(this IEndpointRouteBuilder web, string verb, string path, RequestDelegate answer, RouteDescription about) =>
        web.Route(verb, path, answer, about with { IsStrict = true });

    private static void Route(this IEndpointRouteBuilder web, string method, string path, RequestDelegate answer, RouteDescription about) =>
        web.MapMethods(path, [method], context => AnswerAsync(context, answer, about)).WithMetadata(about);

    private static async Task AnswerAsync(HttpContext context, RequestDelegate answer, RouteDescription about)
    {
        try
        {
            if (about.IsStrict && context.Request.QueryString.HasValue)
            {
                if (about.IsRead)
                {
                    QueryParameters.RefuseReadHeaders(context);
                }

                QueryParameters.AllowOnly(context, [.. about.Query.Select(parameter => parameter.Name)]);
            }

            await answer(context);
        }
        catch (CommandFailedException failed)
        {
            await HttpReplies.FailAsync(context, new Failure { Code = failed.Code, Message = failed.Message });
        }
        catch (EventsRemovedException removed)
        {
            var problem = new Problem(removed.Message, "compacted", StatusCodes.Status410Gone) { FirstOffset = removed.First.Value };
            await HttpReplies.FailAsync(context, problem);
        }
    }
}
