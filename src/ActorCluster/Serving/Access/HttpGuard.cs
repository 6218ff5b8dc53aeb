using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Auth;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Http.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Access;

/// <summary>Checks every HTTP request against its route's <see cref="AccessRule"/>.</summary>
internal sealed class HttpGuard(Replica replica)
{
    private readonly ConditionalWeakTable<RouteEndpoint, AccessRule> _rules = [];
    private readonly LongRequests _longRequests = new(replica);

    /// <summary>Guards the node's routes under a path of an application's.</summary>
    /// <remarks>Client certificates name no user there: the application's server may trust other authorities than the node.</remarks>
    public static IEndpointConventionBuilder Protect(IEndpointConventionBuilder routes, Replica replica)
    {
        var (guard, crossSite) = (new HttpGuard(replica), new CrossSiteGuard(replica.Settings.Auth.TrustedOrigins));
        string? livez = null;
        routes.Add(endpoint =>
        {
            // The application may have nested groups. The first route, /livez, shows how long all their prefixes are.
            var pattern = ((RouteEndpointBuilder)endpoint).RoutePattern.RawText!;
            livez ??= pattern;
            var answer = endpoint.RequestDelegate!;

            // A group's conventions run before the route's own, which add its rule.
            var rule = new Lazy<AccessRule>(() => RuleOf(endpoint.Metadata, pattern[livez.LastIndexOf('/')..]));
            RequestDelegate guarded = context => guard.PassAsync(context, rule.Value, certificate: null, answer);
            endpoint.RequestDelegate = context => crossSite.PassAsync(context, guarded);
        });
        return routes;
    }

    /// <summary>Guards all routes of the node's own server. Without a route the answer is 404 or 405.</summary>
    public Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint() is not RouteEndpoint route || GrpcGuard.Guards(context.Request))
        {
            return next(context);
        }

        var rule = _rules.GetValue(route, static route => RuleOf(route.Metadata, route.RoutePattern.RawText!));
        return PassAsync(context, rule, context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate, next);
    }

    private static AccessRule RuleOf(IEnumerable<object> metadata, string pattern) =>
        metadata.OfType<AccessRule>().LastOrDefault()
        ?? AccessTable.Of($"{string.Join(',', metadata.OfType<IHttpMethodMetadata>().LastOrDefault()?.HttpMethods ?? [])} {pattern}");

    private Task PassAsync(HttpContext context, AccessRule rule, X509Certificate2? certificate, RequestDelegate next)
    {
        // Taken before the check, which may wait: a change meanwhile must start the guard, too.
        var authChanged = replica.View.Auth.Current.WhenReplaced;
        return !rule.NeedsLogin || replica.Gate.IsOpenTo(context) || (rule.IsDiagnosis && !replica.View.Auth.Current.State.IsEnabled)
            ? AnswerAsync(context, rule, authChanged, next)
            : CheckAsync(context, rule, certificate, authChanged, next);
    }

    private async Task CheckAsync(
        HttpContext context, AccessRule rule, X509Certificate2? certificate, Task authChanged, RequestDelegate next)
    {
        var level = rule.IsLocal || IsStream(context, rule) ? Consistency.Local
            : rule.IsRead || HttpMethods.IsGet(context.Request.Method) ? AccessRule.LevelOfRead(context, Consistency.Linearizable)
            : Consistency.Linearizable;
        try
        {
            await replica.Gate.AdmitAsync(context, certificate, level, caller => rule.Check(caller, context, null), rule.IsDiagnosis);
        }
        catch (AccessRefusedException refusal)
        {
            await RefuseAsync(context, refusal);
            return;
        }

        Sagas.Starting.SagaRights.RequestUser.Value = context.Features.Get<Caller>()?.Login.User;
        await AnswerAsync(context, rule, authChanged, next);
    }

    private static bool IsStream(HttpContext context, AccessRule rule) =>
        rule.IsStream && EventSelection.IsStream(context.Request);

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

    private Task AnswerAsync(HttpContext context, AccessRule rule, Task authChanged, RequestDelegate next) =>
        rule.MayWait || IsStream(context, rule) ? _longRequests.AnswerAsync(context, rule, authChanged, next) : next(context);
}
