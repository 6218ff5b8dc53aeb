using ActorCluster.Background;
using ActorCluster.Routing;

namespace ActorCluster.Audit;

/// <summary>Stores, expires and searches the audit records that the pipeline and admission make.</summary>
internal sealed class AuditFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new AuditKinds()];

    public override void Start(Replica replica)
    {
        var storing = replica.Background.Add(
            new("the storing of audit records", TaskRole.ServingReplica, replica.AuditWriter.StoreWaitingAsync));
        replica.Audit.RecordWaits += storing.Wake;
        replica.Background.Add(new AuditExpiry(replica.Log, replica.Settings.Audit.Retention, replica.Time).Declaration);
    }

    public override void Declare(RouteTable routes) =>
        AuditApi.Declare(routes.Http(RouteScope.Space, replica => new AuditApi(replica, replica.Audit, replica.Time)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.Audit.HasOverflowed
        ? ["too many audit records wait to be stored, so some are only in this node's log: restore a majority, or finish the upgrade"]
        : [];

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) =>
        viewer.Grants is null or { IsAdministrator: true } ? ["audit"] : [];
}
