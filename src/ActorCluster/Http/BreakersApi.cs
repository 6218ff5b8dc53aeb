using ActorCluster.Breakers;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary><c>/v1/breakers</c>: the circuit breakers of this node alone.</summary>
internal sealed class BreakersApi(ClusterNode node)
{
    /// <summary><c>GET /v1/breakers</c></summary>
    public Task ListAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        return AnswerAsync(context, node.Breakers.Status());
    }

    /// <summary><c>POST /v1/breakers/{name}/isolate</c>; also before the first call, which may come at any time.</summary>
    public Task IsolateAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        return AnswerAsync(context, [node.Breakers.Isolate(NameOf(context))]);
    }

    /// <summary><c>POST /v1/breakers/{name}/reset</c></summary>
    public Task ResetAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        var name = NameOf(context);
        return node.Breakers.Reset(name) is { } reset
            ? AnswerAsync(context, [reset])
            : HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, "not_found", $"{node.Name} has no breaker '{name}': no call was made");
    }

    public IEnumerable<object> JsonOf(HttpContext context, IEnumerable<BreakerStatus> breakers) => breakers.Select(breaker => new
    {
        name = breaker.Dependency,
        state = breaker.State.ToString().ToLowerInvariant(),
        reason = node.Gate.HidesDetails(context) ? null : breaker.Reason,
        retryAtUnixMs = breaker.RetryAt?.ToUnixTimeMilliseconds(),
        openings = breaker.Openings,
        active = breaker.Active,
        succeeded = breaker.Succeeded,
        failed = breaker.Failed,
        slow = breaker.Slow,
        refused = breaker.Refused,
    });

    private Task AnswerAsync(HttpContext context, IEnumerable<BreakerStatus> breakers) =>
        HttpReplies.WriteAsync(context, new { node = node.Name.Name, breakers = JsonOf(context, breakers) });

    /// <summary>ASP.NET leaves the slash of a name as it came.</summary>
    private static string NameOf(HttpContext context) => ((string)context.Request.RouteValues["name"]!).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
}
