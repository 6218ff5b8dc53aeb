using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Spaces.Routes;

/// <summary>The route that creates a spread topic.</summary>
internal sealed class SpreadApi(TopicSpreading spreading, bool isDefaultSpace)
{
    public static void Declare(HttpRoutes<SpreadApi> web) =>
        web.Strict("PUT", "/v1/topics/{topic}/spread", api => api.SpreadAsync, Root, Audited.As("topic.spread"),
            new("spreadTopic", "Creates a topic whose partitions are in several spaces", typeof(SpreadBody), typeof(SpreadBody)));

    private async Task SpreadAsync(HttpContext context)
    {
        var body = isDefaultSpace
            ? await context.BodyAsync<SpreadBody>()
            : throw new BadRequestException("spread it from the default space");
        AuditedCall.NameDetails(("partitions", body.Partitions), ("spaces", body.Spaces));
        await spreading.CreateAsync(new(context.NameInPath("topic"), body.Partitions, body.Spaces), context.RequestAborted);
        await HttpReplies.WriteAsync(context, body);
    }
}
