using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Hosting.Dashboard.Finding;
using ActorCluster.Keys;
using ActorCluster.Oidc;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Spaces;
using ActorCluster.Workflows;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>The dashboard for browsers, and the routes that it needs beside those under <c>/v1</c>.</summary>
internal sealed class DashboardFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        var requests = replica.IsDefault ? SampleRequests(replica) : replica.Node.Default.Services.Get<RequestSampler>();
        var work = replica.Services.Add(new WorkSampler(replica.GroupSurvey, replica.WorkflowService, replica.UpkeepTime));
        replica.Background.Add(BackgroundTask.Every(LastHour.Step, "the sampling of work", TaskRole.ServingReplica, work.SampleAsync));
        replica.PeerCalls.Answer(MemberHistory.Question, _ => new MemberHistory(requests.Samples.Read(), work.Samples.Read()));
    }

    public override void Declare(RouteTable routes)
    {
        var web = routes.Http(RouteScope.Cluster, ApiOf);
        var files = web with { Place = RoutePlace.AfterApplication };
        files.Unlisted("GET", "/", _ => context => PageFiles.IndexAsync(context, "ui/"), Anyone, Audited.No);
        files.Unlisted("GET", "/ui", _ => context => PageFiles.IndexAsync(context, ""), Anyone, Audited.No);
        files.Unlisted("GET", "/ui/files/{file}", _ => PageFiles.FileAsync, Anyone, Audited.No);
        web.Unlisted("POST", "/ui/api/login", api => api.LoginAsync, Anyone, Audited.No);
        web.Unlisted("POST", "/ui/api/breakers/isolate", api => context => api.MoveBreakerAsync(context, BreakerMove.Isolate), Local(Root),
            Audited.BesideLog("breaker.isolate"));
        web.Unlisted("POST", "/ui/api/breakers/reset", api => context => api.MoveBreakerAsync(context, BreakerMove.Reset), Local(Root),
            Audited.BesideLog("breaker.reset"));
        routes.Http(RouteScope.NodeUnlessNamed, OverviewOf)
            .Unlisted("GET", "/ui/api/overview", overview => overview.ReadAsync, Local(AnyUser) with { IsDiagnosis = true }, Audited.No);
        (web with { Scope = RouteScope.Space }).Unlisted("GET", "/ui/api/topics", api => api.TopicsAsync, EventRoutes.OfPrefix, Audited.No);
        routes.Http(RouteScope.Space, replica => new FindApi(replica, replica.Gate))
            .Unlisted("GET", "/ui/api/find", api => api.FindAsync, AnyUser, Audited.No);
        var readsKeys = Request((caller, context) => caller.RequireReadingSome(PageKeys.RangeOf(context)));
        routes.Http(RouteScope.Space, replica => new PageKeys(replica, replica.Leases))
            .Unlisted("GET", "/ui/api/keys", keys => keys.ReadAsync, readsKeys, Audited.No);

        var work = routes.Http(RouteScope.Space, WorkOf);
        work.Unlisted("GET", "/ui/api/work", page => page.ReadAsync, Local(AnyUser), Audited.No);
        work.Unlisted("GET", "/ui/api/groups", page => page.GroupsAsync, Local(AnyUser), Audited.No);
        routes.Http(RouteScope.Space, replica => new PageHistory(replica.PeerCalls, replica.Gate))
            .Unlisted("GET", "/ui/api/history", history => history.ReadAsync, Local(AnyUser), Audited.No);

        var provider = routes.Http(RouteScope.Cluster, ProviderLoginOf);
        provider.Unlisted("GET", "/ui/api/provider", api => api.DescribeAsync, Anyone, Audited.No);
        provider.Unlisted("POST", "/ui/api/provider/start", api => api.StartAsync, Anyone, Audited.No);
        provider.Unlisted("POST", "/ui/api/provider/login", api => api.LoginAsync, Anyone, Audited.No);
        provider.Unlisted("POST", "/ui/api/provider/renew", api => api.RenewAsync, Anyone, Audited.No);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    /// <summary>The flow has its own connections, so anonymous callers cannot delay the reading of keys.</summary>
    private static ProviderLogin ProviderLoginOf(Replica replica)
    {
        var flow = replica.Settings.Auth.Oidc is { Dashboard: { } client } oidc
            ? new CodeFlow(client, replica.Gate.Logins.Provider!.Metadata, ProviderMetadata.NewClient(oidc.Issuer))
            : null;
        return new(flow, replica.Gate, replica.View.Auth);
    }

    private static PageApi ApiOf(Replica replica) => new(replica, replica.View.Auth, replica.Gate, replica.Group, replica.PeerCalls);

    private static PageOverview OverviewOf(Replica replica) => new(
        replica.Group, replica.PeerCalls, replica.View, replica.Gate, replica.Node.Plan, replica.Formats,
        viewer => replica.Node.Features.SelectMany(feature => feature.ClusterConcerns(replica, viewer)));

    private static PageWork WorkOf(Replica replica) => new(
        replica, replica.View, replica.GroupSurvey, replica.Gate,
        viewer => replica.Node.Features.SelectMany(feature => feature.ViewsInUse(replica, viewer)));

    private static RequestSampler SampleRequests(Replica root)
    {
        var requests = root.Services.Add(new RequestSampler(root.Metrics, root.UpkeepTime));
        var sampling = BackgroundTask.Every(LastHour.Step, "the sampling of requests", TaskRole.Replica, requests.Sample);
        root.Background.Add(sampling with { First = NextRun.Now });
        return requests;
    }
}
