using ActorCluster.Auth;
using ActorCluster.Breakers;
using ActorCluster.Client.Administration;
using ActorCluster.Core;
using ActorCluster.Http.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Http.RouteShapes;
using static ActorCluster.Http.Routing.AccessRule;

namespace ActorCluster.Http;

/// <summary><c>/v1/breakers</c>: the circuit breakers of this node. Only its own application can name another member.</summary>
internal sealed class BreakersApi(Replica replica)
{
    public static void Declare(RouteTable routes)
    {
        var web = routes.Http(RouteScope.Cluster, replica => new BreakersApi(replica));
        web.Route("GET", "/v1/breakers", api => api.ListAsync, Local(AnyUser),
            new("listBreakers", "Lists this node's circuit breakers", typeof(BreakersReply)));
        web.Route("POST", "/v1/breakers/{name}/isolate", api => api.IsolateAsync, Local(Root),
            new("isolateBreaker", "Holds a breaker open", typeof(BreakersReply)));
        web.Route("POST", "/v1/breakers/{name}/reset", api => api.ResetAsync, Local(Root),
            new("resetBreaker", "Closes a breaker", typeof(BreakersReply)));
    }

    /// <summary><c>GET /v1/breakers</c></summary>
    public Task ListAsync(HttpContext context) => AnswerAsync(context, BreakerMove.None, "");

    /// <summary><c>POST /v1/breakers/{name}/isolate</c>; also before the first call, which may come at any time.</summary>
    public Task IsolateAsync(HttpContext context) => replica.Breakers.MakeRoomFor(NameOf(context)) is { } problem
        ? HttpReplies.FailAsync(context, StatusCodes.Status507InsufficientStorage, Client.ErrorCodes.NoSpace, problem)
        : AnswerAsync(context, BreakerMove.Isolate, NameOf(context));

    /// <summary><c>POST /v1/breakers/{name}/reset</c></summary>
    public Task ResetAsync(HttpContext context) => AnswerAsync(context, BreakerMove.Reset, NameOf(context));

    public RouteShapes.Breaker[] RepliesOf(HttpContext context, IEnumerable<BreakerStatus> breakers) =>
        [.. breakers.Select(each => new RouteShapes.Breaker(
            each.Dependency, Words.Of(each.State), replica.Gate.HidesDetails(context) ? null : each.Reason,
            each.RetryAt?.ToUnixTimeMilliseconds(), each.Openings, each.Active, each.Succeeded, each.Failed, each.Slow, each.Refused))];

    private async Task AnswerAsync(HttpContext context, BreakerMove move, string name)
    {
        QueryParameters.AllowOnly(context);
        var member = OwnCaller.HasSent(context) && context.Request.Headers[BreakersClient.MemberHeader] is [{ } other]
            ? new NodeId(other)
            : replica.Name;
        var reply = await replica.PeerCalls.AskAsync(member, BreakerQuestions.Control, new(move, name)).WaitAsync(context.RequestAborted);
        await (reply.Value switch
        {
            null => HttpReplies.FailAsync(context, StatusCodes.Status504GatewayTimeout, "outcome_unknown", $"{member} does not answer"),
            [] when move == BreakerMove.Reset => HttpReplies.FailAsync(
                context, StatusCodes.Status404NotFound, "not_found", $"{member} has no breaker '{name}': no call was made"),
            var breakers => HttpReplies.WriteAsync(context, new BreakersReply(member.Name, RepliesOf(context, breakers))),
        });
    }

    /// <summary>ASP.NET leaves the slash of a name as it came.</summary>
    private static string NameOf(HttpContext context) => context.NameInPath("name");
}
