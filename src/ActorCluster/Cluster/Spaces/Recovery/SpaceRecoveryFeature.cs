using ActorCluster.Routing;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Recovery;

/// <summary>Restores a space from a backup, or rebuilds one that has lost its majority.</summary>
internal sealed class SpaceRecoveryFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        if (replica is { IsDefault: true, Node: var node })
        {
            var salvage = new ReplicaSalvage(node.Plan, node.HostedSpaces, node.Seeds, node.Operations, node.System, node.System.Log);
            node.Offer(RelayProtocol.Salvage, _ => salvage.ServeAsync);
            node.Offer(RelayProtocol.Seed, _ => node.Seeds.ServeAsync);
        }
    }

    public override void Declare(RouteTable routes) => SpaceRecoveryApi.Declare(routes.Http(RouteScope.Cluster, root =>
    {
        var node = root.Node;
        var refounding = new Refounding(node.Plan, node.Beats, node.HostedSpaces, root.Group, root.Settings.Spaces, root.UpkeepTime);
        return new SpaceRecoveryApi(
            new SpaceRestorer(node.Plan, node.Seeds, node.GroupRetirement, refounding, root.Pause, root.Formats, root.Scope.Log)
            {
                LastUpload = root.Settings.Archive is null ? null : new(node.SpaceAccess),
            },
            new SpaceRebuilder(node.Plan, node.Beats, node.Relay, node.GroupLookup, node.GroupRetirement, refounding, root.Scope.Log),
            node.SpaceReplies);
    }));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
