using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Auth;

/// <summary>Revokes the cluster's own token with which a request is sent.</summary>
internal sealed class LogoutApi(IReplica log, IRevocations revocations)
{
    public static void Declare(HttpRoutes<LogoutApi> web) => web.Strict(
        "POST", "/v1/logout", api => api.LogOutAsync, AccessRule.AnyUser, Audited.No,
        new("logOut", "Revokes the token of this request, unless it is a provider's", typeof(LogoutReply)));

    private async Task LogOutAsync(HttpContext context)
    {
        var login = context.Features.Get<Caller>()?.Login;
        if (login?.Token is not { } token)
        {
            await HttpReplies.WriteAsync(context, new LogoutReply(IsRevoked: false));
            return;
        }

        var operation = WireOperations.Of(new AuthOperation.LogOut(login.User, token));
        (await log.ExecuteAsync(CommandBytes.Of(operation), context.RequestAborted)).EnsureSuccess();
        if (await revocations.SpreadAsync(context.RequestAborted) is { } gap)
        {
            throw new ReadUnavailableException(gap);
        }

        await HttpReplies.WriteAsync(context, new LogoutReply(IsRevoked: true));
    }

    internal sealed record LogoutReply(bool IsRevoked);
}
