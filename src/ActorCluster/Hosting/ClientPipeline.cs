using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Gateway;
using ActorCluster.Grpc;
using ActorCluster.Hosting.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.Spaces;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Route = ActorCluster.Routing.Route;

namespace ActorCluster.Hosting;

/// <summary>
/// Answers the clients of all replicas of a node: over the network, in-process, relayed by another node, or under an application's path.
/// A request takes four steps: its route is found, the router picks its replica, a guard admits it, and the route's handler answers.
/// </summary>
internal sealed class ClientPipeline
{
    private const int OrderAfterApplication = 1000;

    private readonly ServedReplica _default;
    private readonly RouteTable _routes;
    private readonly CrossSiteGuard _crossSite;
    private readonly LeaderHints _hints;
    private readonly SpaceRouter _router;
    private readonly RequestGuard _guard;
    private readonly GrpcEndpoint _direct;
    private readonly RequestDelegate _http;

    public ClientPipeline(
        RouteTable routes, ServedReplica ofDefault, PlanView plans, SpaceAccess spaces, NodeSettings settings, Task whenStopped)
    {
        _default = ofDefault;
        _routes = routes;
        _hints = new LeaderHints(ofDefault.View);
        _crossSite = new CrossSiteGuard(settings.Auth.TrustedOrigins);
        _router = new SpaceRouter(plans, spaces, ofDefault.Gate, ofDefault.View.Auth, AnswerHereAsync);
        var services = CreateServices();
        _direct = new GrpcEndpoint(settings, _default.Metrics.Grpc, ofDefault.Log);
        var bound = new GrpcServices(services);
        _guard = new RequestGuard((call, method, target) =>
            method.Service is null ? _direct.AnswerAsync(call, method, target) : bound.AnswerAsync(call, method, target));
        _http = new ApplicationBuilder(services).UseRouting().Use(HttpEndpoint.ExplainMissingRouteAsync).UseEndpoints(MapOwn).Build();
        ReleaseAsync(services, whenStopped).Observe("the release of the request pipeline", ofDefault.Log);
    }

    public required AncestryGuard Ancestry { get; init; }

    /// <summary>Answers a request that has arrived at one of the node's own servers.</summary>
    public Task AnswerAsync(HttpContext context, RequestTarget target)
    {
        var request = context.Request;
        if (_crossSite.Refuses(request))
        {
            return RefuseCrossSiteAsync(context);
        }

        if (!Ancestry.Admits(context))
        {
            return AncestryGuard.RefuseAsync(context);
        }

        _hints.NameNode(context, target);
        if (JsonGateway.PathOf(request) is { } path)
        {
            GatewaySocket.AdoptToken(request);
            return _routes.Gateway.TryGetValue(path, out var route)
                ? RouteAsync(context, route, target)
                : JsonGateway.FailAsync(context.Response, new(GrpcStatusCode.NotFound, $"there is no route {request.Path}"));
        }

        // Grpc.AspNetCore has its own response to a wrong content type.
        _routes.Methods.TryGetValue(request.Path.Value ?? "", out var method);
        if (method?.Service is not null || GrpcEndpoint.IsGrpc(request))
        {
            // No space has an unknown method, and every caller may learn that: etcd's clients fall back on UNIMPLEMENTED.
            return method is null ? AnswerHereAsync(context, GrpcRoute.Unknown, target) : RouteAsync(context, method, target);
        }

        context.Features.Set(target);
        return _http(context);
    }

    /// <summary>Takes the same steps for a message object of the node's own host.</summary>
    /// <returns>
    /// Null if the call needs HTTP: it is no direct method of a space, it needs a relay, or it is large enough for <see cref="Uploads"/>.
    /// </returns>
    /// <exception cref="GrpcException">The call has failed.</exception>
    public Task<IMessage?> CallAsync(string path, IMessage request, UnaryCall arrival)
    {
        _routes.Methods.TryGetValue(path, out var method);
        if (method is not { Direct: not null, Scope: RouteScope.Space or RouteScope.TaskHub }
            || request.CalculateSize() > MemoryBudget.SmallBytes)
        {
            return Task.FromResult<IMessage?>(null);
        }

        return _router.PassOwnAsync(
            arrival, call => RequestGuard.PassOwnAsync(call, method, () => _direct.AnswerAsync(request, method, call)));
    }

    /// <summary>Maps the HTTP routes under a path of an application's, which answers everything else in its own way.</summary>
    public RouteGroupBuilder MapUnder(IEndpointRouteBuilder application, string prefix, Func<HttpContext, RequestDelegate, Task> guard)
    {
        // A cache of the application's would give stale reads, and give them to callers without a login.
        var group = application.MapGroup(prefix).WithMetadata(new OutputCacheAttribute { NoStore = true });
        var stopping = application.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var target = new RequestTarget(_default, stopping) { IsInApplication = true };

        // Without a prefix, a route at "/" would hide the application's fallback or its index.html.
        var hasPrefix = prefix.Trim('/').Length > 0;
        foreach (var route in _routes.All.OfType<HttpRoute>().Where(each => each.Place != RoutePlace.OwnServer))
        {
            if (hasPrefix || route.Path != "/")
            {
                RequestDelegate answer = context =>
                    _crossSite.Refuses(context.Request) ? RefuseCrossSiteAsync(context) : RouteAsync(context, route, target);
                Map(group, route, context => guard(context, answer));
            }
        }

        return group;
    }

    private static void Map(IEndpointRouteBuilder web, HttpRoute route, RequestDelegate answer) => web
        .MapMethods(route.Path, [route.Method], answer)
        .WithMetadata(route)
        .WithOrder(route.Place == RoutePlace.AfterApplication ? OrderAfterApplication : 0);

    private void MapOwn(IEndpointRouteBuilder web)
    {
        foreach (var route in _routes.All.OfType<HttpRoute>())
        {
            Map(web, route, context => RouteAsync(context, route, RequestTarget.Of(context)));
        }
    }

    /// <summary>A request that another node has relayed has its replica already.</summary>
    private Task RouteAsync(HttpContext context, Route route, RequestTarget target) => target.Served.IsDefault
        ? _router.PassAsync(context, route, target)
        : AnswerHereAsync(context, route, target);

    private Task AnswerHereAsync(HttpContext context, Route route, RequestTarget target)
    {
        _hints.NameLeader(context, route, target);
        return DispatchAsync(context, route, target);
    }

    private Task DispatchAsync(HttpContext context, Route route, RequestTarget target) => route switch
    {
        GrpcRoute method => _guard.PassGrpcAsync(context, method, target),
        GatewayRoute gateway => AnswerJsonAsync(context, gateway.Method, target),
        _ when route.Audit != Audited.No => AnswerAuditedAsync(context, (HttpRoute)route, target),
        _ => HttpEndpoint.AnswerAsync(context, (HttpRoute)route, target),
    };

    private static Task AnswerAuditedAsync(HttpContext context, HttpRoute route, RequestTarget target) =>
        target.Served.Gate.Audit.RunAsync(context, route, () => HttpEndpoint.AnswerAsync(context, route, target));

    private Task RefuseCrossSiteAsync(HttpContext context)
    {
        _default.Gate.Audit.NoteDenial(context, "a page of another origin has sent the request");
        return CrossSiteGuard.RefuseAsync(context);
    }

    private Task AnswerJsonAsync(HttpContext context, GrpcRoute method, RequestTarget target) =>
        JsonGateway.AnswerAsync(context, method, target.Served.Uploads, call => _guard.PassGrpcAsync(call, method, target));

    private ServiceProvider CreateServices()
    {
        var services = new ServiceCollection().AddLogging().AddRoutingCore().AddSingleton(_ => new DiagnosticListener("ActorCluster"));
        GrpcServices.AddTo(services, _default.MaxBodyBytes);
        return services.BuildServiceProvider();
    }

    /// <summary>These two register with the process. The others stay usable, because a listener may outlive a failed node.</summary>
    private static async Task ReleaseAsync(ServiceProvider services, Task whenStopped)
    {
        await whenStopped.ConfigureAwait(false);
        services.GetRequiredService<IMeterFactory>().Dispose();
        services.GetRequiredService<DiagnosticListener>().Dispose();
    }
}
