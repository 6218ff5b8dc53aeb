using System.Net;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>
/// Keeps web pages away from a node on the loopback that has no logins. A page's author can make the page's own host name resolve to
/// 127.0.0.1 (DNS rebinding). The browser then treats the node as the page's origin, but still sends that name.
/// </summary>
internal sealed class HostGuard(NodeSettings settings, AuthView auth)
{
    private const string Reason = "without logins, this node serves only localhost, IP addresses and actorcluster.auth.allowed-hosts";

    private readonly bool _isOnLoopback = !settings.IsReachable;
    private readonly HashSet<string> _names =
        new(settings.Auth.AllowedHosts.Concat(settings.MemberHosts), StringComparer.OrdinalIgnoreCase);

    public bool Refuses(HttpRequest request) => _isOnLoopback && !auth.Current.State.IsEnabled && !IsOwn(request.Headers.Host.ToString());

    public static Task RefuseAsync(HttpContext context)
    {
        if (!GrpcEndpoint.IsGrpc(context.Request))
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, ErrorCodes.PermissionDenied, Reason);
        }

        GrpcEndpoint.Refuse(context, new GrpcException(GrpcStatusCode.PermissionDenied, Reason));
        return Task.CompletedTask;
    }

    /// <summary>Some of etcd's clients name no host, and a browser always does.</summary>
    private bool IsOwn(string authority)
    {
        var host = new HostString(authority).Host;
        return authority.Length == 0 || IPAddress.IsValid(host) || Exposure.IsLoopback(host) || _names.Contains(host);
    }
}
