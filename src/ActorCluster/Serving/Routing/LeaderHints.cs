using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Routing;
using ActorCluster.Core;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>Writes the response headers that a client's <see cref="LeaderTracker"/> asks for. Other clients get none.</summary>
/// <param name="ofDefault">The view of this node's default replica.</param>
internal sealed class LeaderHints(NodeView ofDefault)
{
    /// <summary>A relayed request arrives with its space's replica. The client must learn the node that has relayed it.</summary>
    public void NameNode(HttpContext context, RequestTarget arrival)
    {
        if (arrival.Served.IsDefault && IsAsked(context))
        {
            context.Response.Headers[LeaderTracker.NodeHeader] = IdentityOf(ofDefault.Name);
        }
    }

    /// <summary>The default replica may answer the routes of other scopes, whichever space the client uses.</summary>
    public void NameLeader(HttpContext context, Route route, RequestTarget target)
    {
        var isOfSpace = route.Scope is RouteScope.Space or RouteScope.TaskHub && !ReferenceEquals(route, GrpcRoute.Unknown);
        if (isOfSpace && IsAsked(context) && target.Served.View.Member.Leader is { } leader)
        {
            context.Response.Headers[LeaderTracker.LeaderHeader] = IdentityOf(leader);
        }
    }

    private bool IsAsked(HttpContext context) => context.Request.Headers.ContainsKey(LeaderTracker.AskHeader) && ofDefault.ClusterId != 0;

    /// <summary>A client may list a standby cluster too, whose nodes have the same names.</summary>
    private string IdentityOf(NodeId node) => $"{ofDefault.ClusterId:x}/{Uri.EscapeDataString(node.Name)}";
}
