using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>Answers a client's <see cref="AncestryTracker"/>, and refuses a client that has known an unrelated cluster.</summary>
/// <param name="cluster">This node's default replica.</param>
internal sealed class AncestryGuard(ReplicaGroup cluster)
{
    /// <summary>Also adds this cluster's ancestry to the response, if the client asks for it.</summary>
    public bool Admits(HttpContext context)
    {
        if (context.Request.Headers[AncestryTracker.Header] is not [{ } known])
        {
            return true;
        }

        var own = cluster.Ancestry is { } ancestry ? AncestryTracker.TextOf(ancestry) : null;
        context.Response.Headers[AncestryTracker.Header] = own;
        return known == AncestryTracker.Any || known == (own ?? AncestryTracker.TextOf(cluster.RecordedClusterId));
    }

    /// <summary>The client then tries its other endpoints, because nothing was done.</summary>
    public static Task RefuseAsync(HttpContext context)
    {
        var reason = context.Response.Headers[AncestryTracker.Header] is [{ } own]
            ? AncestryTracker.Describe(context.Request.Headers[AncestryTracker.Header].ToString(), own)
            : "this node has no data yet";
        if (!GrpcEndpoint.IsGrpc(context.Request))
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status503ServiceUnavailable, ErrorCodes.Unavailable, reason);
        }

        GrpcEndpoint.Refuse(context, new(GrpcStatusCode.Unavailable, reason) { ErrorCode = ErrorCodes.Unavailable });
        return Task.CompletedTask;
    }
}
