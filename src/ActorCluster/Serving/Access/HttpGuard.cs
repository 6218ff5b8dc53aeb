using ActorCluster.Auth;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Checks every HTTP request against its route's <see cref="AccessRule"/>.</summary>
internal static class HttpGuard
{
    public static async Task PassAsync(HttpContext context, HttpRoute route, RequestTarget target, RequestDelegate next)
    {
        var rule = route.Access;
        var replica = target.Replica;

        // Taken before the check, which may wait: a change meanwhile must start the guard, too.
        var auth = replica.View.Auth.Current;
        var isStream = rule.IsStream?.Invoke(context.Request) == true;
        if (rule.NeedsLoginAt(replica) && !replica.Gate.IsOpenTo(context) && (auth.State.IsEnabled || !rule.IsDiagnosis))
        {
            var isRead = route.About is { IsRead: true } || HttpMethods.IsGet(route.Method);
            var level = rule.IsLocal || isStream ? Consistency.Local
                : isRead ? AccessRule.LevelOfRead(context, Consistency.Linearizable)
                : Consistency.Linearizable;
            try
            {
                await replica.Gate.AdmitAsync(
                    context, target.CertificateOf(context), level, caller => rule.Check(caller, context, null), rule.IsDiagnosis);
            }
            catch (AccessRefusedException refusal)
            {
                await RefuseAsync(context, refusal);
                return;
            }

            Caller.RequestUser.Value = context.Features.Get<Caller>()?.Login.User;
        }

        await (rule.MayWait || isStream ? LongRequests.AnswerAsync(context, rule, auth.WhenReplaced, next) : next(context));
    }

    private static Task RefuseAsync(HttpContext context, AccessRefusedException refusal)
    {
        if (refusal.Code == GrpcStatusCode.PermissionDenied)
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, ErrorCodes.PermissionDenied, refusal.Detail!);
        }

        if (refusal.Code == GrpcStatusCode.NotFound)
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, ErrorCodes.NotFound, refusal.Detail!);
        }

        // A script has a login form of its own, which the browser's dialog for Basic would cover.
        context.Response.Headers.WWWAuthenticate = context.Request.Headers.XRequestedWith.Count > 0
            ? "Bearer realm=\"actorcluster\""
            : "Basic realm=\"actorcluster\", charset=\"UTF-8\"";
        return HttpReplies.FailAsync(context, StatusCodes.Status401Unauthorized, ErrorCodes.Unauthenticated, refusal.Detail!);
    }
}
