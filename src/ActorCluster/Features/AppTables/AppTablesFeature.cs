using ActorCluster.Background;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Telemetry;

namespace ActorCluster.AppTables;

/// <summary>
/// Shows the tables and projections that applications keep in their own databases. The board belongs to the node, so a report outlasts
/// its space's sleep.
/// </summary>
internal sealed class AppTablesFeature : ServedFeature
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);

    public override bool WarnsForNode => true;

    public override void Start(Replica replica)
    {
        if (!replica.IsDefault)
        {
            return;
        }

        var sharing = replica.Services.Add(new BoardSharing(new(replica.UpkeepTime), replica.PeerCalls));
        replica.PeerCalls.Answer(BoardSharing.Question, sharing.Apply);
        replica.Background.Add(BackgroundTask.Every(
            SweepInterval, "the expiry of tables' reports", TaskRole.ServingReplica, stop => sharing.SweepAsync(replica, stop)));
    }

    public override void Declare(RouteTable routes) => TablesApi.Declare(routes.Http(RouteScope.Space, replica =>
        new TablesApi(replica, replica.TableSpace, replica.TableSharing, replica.Gate, replica.Time)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer)
    {
        var sharing = replica.TableSharing;
        var ofOwn = TableMonitoring.Concerns(TableMonitoring.ShownTo(viewer, replica.KnownTables.Where(IsUnexplained)));
        var seesAll = replica.IsDefault && viewer.Grants is null or { IsRoot: true };
        return seesAll ? ofOwn.Concat(TableMonitoring.ConcernOfSpaces(sharing.Board.All.Where(IsUnexplained))) : ofOwn;

        bool IsUnexplained(KnownTable table) => !table.IsStanding || !sharing.HasOtherWarning(table);
    }

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) =>
        TableMonitoring.ShownTo(viewer, replica.KnownTables).Any() ? ["tables"] : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        TableMonitoring.Metrics(() => replica.IsDefault ? replica.TableSharing.Board.All : replica.KnownTables);
}

internal static class TableServices
{
    extension(Replica replica)
    {
        public BoardSharing TableSharing => (replica.IsDefault ? replica : replica.Node.Default).Services.Get<BoardSharing>();

        public TableSpace TableSpace => new(replica.Scope.Space, replica.Scope.Binding?.Incarnation?.Group ?? 0);

        public List<KnownTable> KnownTables => replica.TableSharing.Board.Of(replica.TableSpace);
    }
}
