using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Services;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Routing.AccessRule;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Services;

/// <summary>Decides which named service may write to a topic of aggregates, or put a schedule.</summary>
internal sealed class WritersApi(ServiceLog log)
{
    public static void Declare(HttpRoutes<WritersApi> web)
    {
        web.Strict("PUT", "/v1/topics/{topic}/owner", api => context => api.ClaimAsync(context, NameKind.Topic, "topic"),
            Needs(Write, "+topics/{topic}"), Audited.No,
            new("claimTopic", "Makes a service an owner of a topic", typeof(ClaimDecision), typeof(OwnerClaim)));
        web.Strict("PUT", "/v1/schedules/{name}/owner", api => context => api.ClaimAsync(context, NameKind.Schedule, "name"),
            Needs(Write, "+schedules/{name}"), Audited.No,
            new("claimSchedule", "Makes a service an owner of a schedule", typeof(ClaimDecision), typeof(OwnerClaim)));
    }

    private async Task ClaimAsync(HttpContext context, NameKind kind, string parameter)
    {
        var name = new ServedName(kind, Scope: "", context.RouteValue(parameter));
        if (Names.Check(Words.Of(kind), name.Name) is { } invalid)
        {
            throw new BadRequestException(invalid.Message);
        }

        var asked = await context.BodyAsync<OwnerClaim>();
        var claim = ServiceLog.ClaimOf(asked, [name]);
        string? refusal = null;
        try
        {
            await (asked.IsTrial
                ? log.AskAsync<ClaimStatus>(new ClaimQuery(claim), Consistency.Linearizable, context.RequestAborted)
                : log.ClaimAsync(claim, Consistency.Linearizable, context.RequestAborted));
        }
        catch (CommandFailedException taken) when (taken.Code == Code.Conflict)
        {
            refusal = taken.Message;
        }

        await HttpReplies.WriteAsync(context, new ClaimDecision(refusal));
    }
}
