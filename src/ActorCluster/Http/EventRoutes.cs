using ActorCluster.Core.Events;
using ActorCluster.Events;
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

    public static void Map(IEndpointRouteBuilder web, ClusterNode node)
    {
        MapTopics(web, new EventsApi(node));
        MapGroups(web, new GroupsApi(node));
    }

    private static void MapTopics(IEndpointRouteBuilder web, EventsApi api)
    {
        web.Route("GET", "/v1/topics", api.TopicsAsync, new("Lists the topics", typeof(TopicStatuses)) { HasPlainErrors = true });
        web.Route("GET", Topic, api.TopicAsync, new("Shows a topic", typeof(TopicStatus)));
        web.Route("PUT", Topic, api.ConfigureAsync,
            new("Creates a topic or replaces its options", typeof(ConfiguredReply), typeof(TopicOptions)) { Creates = true });
        web.Route("DELETE", Topic, api.DeleteAsync, new("Deletes a topic with its events and groups", typeof(DeletedReply)));
        web.Route("GET", Topic + "/offset", api.OffsetAsync, new("Finds the offset of a start", typeof(OffsetReply), null, "from"));
        web.Route("POST", Topic + "/events", api.PublishAsync,
            new("Publishes a list of events, one event, or CloudEvents. "
                + "Without envelope=true, an object with messageId, headers or expectedLastOffset is stored whole as an event's data",
                typeof(PublishedReply), typeof(PublishBody), EventBodies.Expected, EventBodies.Envelope)
            {
                HasPlainErrors = true,
                Creates = true,
            });
        web.Route("GET", Topic + "/events", api.ReadAsync,
            new("Reads a page with Accept: application/json, else server-sent events", typeof(PageReply), null, "from", "max", "format")
            {
                HasPlainErrors = true,
            });
        web.Route("POST", "/v1/events", api.PublishAllAsync,
            new("Publishes to several topics: all events or none", typeof(BatchesReply), typeof(BatchesBody)) { Creates = true });
    }

    private static void MapGroups(IEndpointRouteBuilder web, GroupsApi api)
    {
        web.Route("GET", Topic + "/groups", api.ListAsync, new("Lists a topic's consumer groups", typeof(GroupsReply)));
        web.Route("GET", Group, api.ShowAsync, new("Shows a consumer group", typeof(GroupReply)) { HasPlainErrors = true });
        web.Route("PUT", Group, api.ConfigureAsync,
            new("Creates a group or replaces its options", typeof(ConfiguredReply), typeof(GroupOptions), "from") { Creates = true });
        web.Route("DELETE", Group, api.DeleteAsync, new("Deletes a consumer group", typeof(DeletedReply)));
        web.Route("POST", Group + "/receive", api.ReceiveAsync,
            new("Hands a member the next events of its keys", typeof(ReceivedReply), typeof(ReceiveBody)));
        foreach (var (verb, outcome, summary) in Settlements)
        {
            web.Route("POST", $"{Group}/{verb}", context => api.SettleAsync(context, outcome),
                new(summary, typeof(SettledReply), typeof(SettleBody)));
        }

        web.Route("POST", Group + "/leave", api.LeaveAsync, new("Gives up a member's keys", typeof(PositionReply), typeof(LeaveBody)));
        web.Route("POST", Group + "/seek", api.SeekAsync, new("Moves a group", typeof(PositionReply), typeof(SeekBody)));
        web.Route("POST", Group + "/redrive", api.RedriveAsync,
            new("Hands dead letters to their group again, or discards them", typeof(RedrivenReply), typeof(RedriveBody)));
        web.Route("POST", Group + "/fetch", api.FetchAsync,
            new("Hands the next events to one member alone", typeof(FetchedReply), typeof(FetchBody)) { HasPlainErrors = true });
        web.Route("POST", Group + "/ack", api.AcknowledgeAsync,
            new("Acknowledges all fetched events up to an offset", typeof(PositionReply), typeof(AckBody)) { HasPlainErrors = true });
    }

    private static void Route(this IEndpointRouteBuilder web, string method, string path, RequestDelegate answer, RouteDescription about) =>
        web.MapMethods(path, [method], context => AnswerAsync(context, answer, about)).WithMetadata(about);

    private static async Task AnswerAsync(HttpContext context, RequestDelegate answer, RouteDescription about)
    {
        try
        {
            if (!about.HasPlainErrors)
            {
                QueryParameters.AllowOnly(context, about.Query);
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
