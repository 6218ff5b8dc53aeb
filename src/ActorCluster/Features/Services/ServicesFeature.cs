using ActorCluster.AppTables;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Telemetry;

namespace ActorCluster.Services;

/// <summary>
/// Named services. Each space's log has the owners of its names, and the default space's log has the services that should run. The
/// instances' reports are on a board in each node's memory.
/// </summary>
internal sealed class ServicesFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new ServiceKinds()];

    /// <summary>The default replica never sleeps.</summary>
    public override bool WarnsForNode => true;

    public override void Start(Replica replica)
    {
        var log = replica.Services.Add(new ServiceLog(replica, replica.Time));
        if (!replica.IsDefault)
        {
            return;
        }

        var board = replica.Services.Add(new ServiceBoard { HasOtherWarning = (service, part) => HasOtherWarning(replica, service, part) });
        replica.TableSharing.HasOtherWarning = table => board.All.Exists(service => service.Id.Space == (table.Space.Name ?? Space.Default)
            && service.Explains(table.Report.Name, isSilent: table.State == TableState.Silent));
        replica.TableSharing.IsRunning = board.Reports;
        new ServiceUpkeep(board, log, () => replica.Users.HasLeader, replica.UpkeepTime).Start(replica.Background);
        replica.PeerCalls.Answer(ReportsApi.Question, instance =>
        {
            board.Add(instance);
            return (object?)null;
        });
    }

    public override void Declare(RouteTable routes)
    {
        PermissionsApi.Declare(routes.Http(RouteScope.Cluster, root => new PermissionsApi(root.ServiceLog)));
        ReportsApi.Declare(routes.Http(RouteScope.Cluster, root =>
            new ReportsApi(root.ServiceBoard, root.ServiceLog, root.PeerCalls, root.TableSharing, () => root.Users.HasLeader, root.Pause)));
        FormatApi.Declare(routes.Http(RouteScope.Cluster, root => new FormatApi(root.Formats)));
        ContractsApi.Declare(routes.Http(RouteScope.Space, replica => new ContractsApi(replica.ServiceLog, TopicsOf(replica))));
        ContractsApi.DeclareForStrangers(routes.Http(RouteScope.Cluster, root => new ContractsApi(root.ServiceLog, TopicsOf(root))));
        WritersApi.Declare(routes.Http(RouteScope.Space, replica => new WritersApi(replica.ServiceLog)));
        ServicesApi.Declare(routes.Http(RouteScope.Space, replica =>
            new ServicesApi(SpaceOf(replica), replica.ServiceLog, replica.Node.Default.ServiceLog, replica.ServiceBoard, replica.Gate)));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) =>
        ServiceMonitoring.Concerns(SpaceOf(replica), replica.ServiceBoard.All, withCauses);

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) =>
        ServiceMonitoring.ShownTo(viewer, SpaceOf(replica), replica.ServiceBoard.All)
            .Any(service => viewer.Monitors || viewer.MaySee(service.Id.Name, names: [])) ? ["services"] : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        ServiceMonitoring.Metrics(() => ServiceMonitoring.ShownTo(Viewer.Unrestricted, SpaceOf(replica), replica.ServiceBoard.All));

    /// <summary>Parked streams and dead letters have warnings of their own, which also name the remedy.</summary>
    private static bool HasOtherWarning(Replica root, ServiceId service, PartReport part)
    {
        if (part.Kind == Words.Of(PartKind.Table))
        {
            return root.TableSharing.Board.All.Exists(table => table is { Parked: > 0, IsStanding: false }
                && table.Report.Name == part.Name && (table.Space.Name ?? Space.Default) == service.Space);
        }

        var space = service.Space == Space.Default ? root : root.Node.Replicas.FirstOrDefault(each => each.Scope.Space == service.Space);
        var groups = space?.View.Counts?.GroupPositions() ?? [];
        return part.Kind == Words.Of(PartKind.Handler)
            && groups.Any(each => each.BlockedKeys > 0 && part.Name == $"{each.Group} of {each.Topic}");
    }

    private static TopicUses TopicsOf(Replica replica) => new(SpaceOf(replica), replica.ServiceLog, replica.ServiceBoard);

    private static string SpaceOf(Replica replica) => replica.Scope.Space ?? Space.Default;
}

internal static class ServicesFeatureServices
{
    extension(Replica replica)
    {
        public ServiceBoard ServiceBoard => (replica.IsDefault ? replica : replica.Node.Default).Services.Get<ServiceBoard>();

        public ServiceLog ServiceLog => replica.Services.Get<ServiceLog>();
    }
}
