using ActorCluster.Breakers;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Http.Routing;
using static ActorCluster.Http.Routing.AccessRule;

namespace ActorCluster.Page;

/// <summary>The dashboard for browsers, and the routes that it needs beside those under <c>/v1</c>.</summary>
internal sealed class DashboardFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
    }

    public override void Declare(RouteTable routes)
    {
        var web = routes.Http(RouteScope.Cluster, replica => new PageApi(replica));
        var files = web with { Place = RoutePlace.AfterApplication };
        files.Unlisted("GET", "/", _ => context => PageFiles.IndexAsync(context, "ui/"), Anyone);
        files.Unlisted("GET", "/ui", _ => context => PageFiles.IndexAsync(context, ""), Anyone);
        files.Unlisted("GET", "/ui/files/{file}", _ => PageFiles.FileAsync, Anyone);
        web.Unlisted("POST", "/ui/api/login", api => api.LoginAsync, Anyone);
        web.Unlisted("POST", "/ui/api/breakers/isolate", api => context => api.MoveBreakerAsync(context, BreakerMove.Isolate), Local(Root));
        web.Unlisted("POST", "/ui/api/breakers/reset", api => context => api.MoveBreakerAsync(context, BreakerMove.Reset), Local(Root));
        (web with { Scope = RouteScope.NodeUnlessNamed })
            .Unlisted("GET", "/ui/api/overview", api => api.OverviewAsync, Local(AnyUser) with { IsDiagnosis = true });
        (web with { Scope = RouteScope.Space }).Unlisted("GET", "/ui/api/topics", api => api.TopicsAsync, EventRoutes.OfPrefix);
        var readsKeys = Request((caller, context) => caller.Require(KeyAccess.Read, PageKeys.RangeOf(context)));
        routes.Http(RouteScope.Space, replica => new PageKeys(replica)).Unlisted("GET", "/ui/api/keys", keys => keys.ReadAsync, readsKeys);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
