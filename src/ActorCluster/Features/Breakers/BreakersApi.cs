using ActorCluster.Access;
using ActorCluster.Client.Administration;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Peers;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Routing.RouteShapes;

namespace ActorCluster.Breakers;

/// <summary><c>/v1/breakers</c>: the circuit breakers of this node. Only its own application can name another member.</summary>
internal sealed class BreakersApi(CircuitBreakers breakers, IPeerCalls peers, AccessGate gate)
{
    public static void Declare(HttpRoutes<BreakersApi> web)
    {
        web.Route("GET", "/v1/breakers", api => api.ListAsync, Local(Needs(KeyAccess.Read, NamedPermissions.Metrics)), Audited.No,
            new("listBreakers", "Lists this node's circuit breakers", typeof(BreakersReply)));
        web.Route("POST", "/v1/breakers/{name}/isolate", api => api.IsolateAsync, Local(Root), Audited.BesideLog("breaker.isolate"),
            new("isolateBreaker", "Holds a breaker open", typeof(BreakersReply)) { CanBeUnchanged = true });
        web.Route("POST", "/v1/breakers/{name}/reset", api => api.ResetAsync, Local(Root), Audited.BesideLog("breaker.reset"),
            new("resetBreaker", "Closes a breaker", typeof(BreakersReply)) { CanBeUnchanged = true });
    }

    /// <summary><c>GET /v1/breakers</c></summary>
    public Task ListAsync(HttpContext context) => AnswerAsync(context, BreakerMove.None, "");

    /// <summary><c>POST /v1/breakers/{name}/isolate</c>; also before the first call, which may come at any time.</summary>
    public Task IsolateAsync(HttpContext context) => breakers.MakeRoomFor(NameOf(context)) is { } problem
        ? HttpReplies.FailAsync(context, StatusCodes.Status507InsufficientStorage, Client.ErrorCodes.NoSpace, problem)
        : AnswerAsync(context, BreakerMove.Isolate, NameOf(context));

    /// <summary><c>POST /v1/breakers/{name}/reset</c></summary>
    public Task ResetAsync(HttpContext context) => AnswerAsync(context, BreakerMove.Reset, NameOf(context));

    public static RouteShapes.Breaker[] RepliesOf(IEnumerable<BreakerStatus> statuses, bool hidesReasons) =>
        [.. statuses.Select(each => new RouteShapes.Breaker(
            each.Dependency, Words.Of(each.State), hidesReasons ? null : each.Reason,
            each.RetryAt?.ToUnixTimeMilliseconds(), each.Openings, each.Active, each.Succeeded, each.Failed, each.Slow, each.Refused))];

    private async Task AnswerAsync(HttpContext context, BreakerMove move, string name)
    {
        QueryParameters.AllowOnly(context);
        var member = OwnCaller.HasSent(context) && context.Request.Headers[BreakersClient.MemberHeader] is [{ } other]
            ? new NodeId(other)
            : peers.Self;
        var unchanged = await BreakerQuestions.FindUnchangedAsync(peers, member, move, name).WaitAsync(context.RequestAborted);
        var reply = await peers.AskAsync(member, BreakerQuestions.Control, new(move, name)).WaitAsync(context.RequestAborted);
        await (reply.Value switch
        {
            null => HttpReplies.FailAsync(context, StatusCodes.Status504GatewayTimeout, "outcome_unknown", $"{member} does not answer"),
            [] when move == BreakerMove.Reset => HttpReplies.FailAsync(
                context, StatusCodes.Status404NotFound, "not_found", $"{member} has no breaker '{name}': no call was made"),
            var statuses => Changes.WriteAsync(
                context, new BreakersReply(member.Name, RepliesOf(statuses, gate.HidesDetails(context))), unchanged),
        });
    }

    /// <summary>ASP.NET leaves the slash of a name as it came.</summary>
    private static string NameOf(HttpContext context) => context.NameInPath("name");
}
