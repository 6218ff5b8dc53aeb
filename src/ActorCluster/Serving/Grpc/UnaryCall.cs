using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc;

/// <summary>What a <see cref="GrpcMethod"/> knows of its call, whether that came over HTTP or from the node's own host.</summary>
internal sealed record UnaryCall(
    RequestTarget Target, IHeaderDictionary Headers, IHeaderDictionary ResponseHeaders, CancellationToken RequestAborted)
{
    /// <summary>Null if the node's own host has passed the request as an object. That caller has every permission.</summary>
    public HttpContext? Http { get; private init; }

    /// <summary>Whether the caller has asked to wait for something, so that the call's duration says nothing about the node.</summary>
    public bool IsWait { get; set; }

    public static UnaryCall Over(HttpContext http, RequestTarget target) =>
        new(target, http.Request.Headers, http.Response.Headers, http.RequestAborted) { Http = http };
}
