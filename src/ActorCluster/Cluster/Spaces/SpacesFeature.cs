using ActorCluster.Auth;
using ActorCluster.Backups;
using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Routing;
using ActorCluster.Spaces.Recovery;
using ActorCluster.Spaces.Routes;
using ActorCluster.Spaces.Transport;
using ActorCluster.Telemetry;

namespace ActorCluster.Spaces;

/// <summary>Lets operators create, watch, back up and delete spaces. <see cref="SpaceHostingFeature"/> runs them.</summary>
internal sealed class SpacesFeature : ServedFeature, IDataBesideLog
{
    public override IEnumerable<IOperationSet> Operations => [new SpaceKinds()];

    public override void Start(Replica replica)
    {
        if (replica is not { IsDefault: true, Node: var node })
        {
            return;
        }

        replica.Services.Add<IRevocations>(new Revocations(replica, node.Plan, node.Beats, replica.Name));
        replica.Services.Add(new SpaceHealth(node.Plan, node.Beats, node.HostedSpaces, replica.Group));
        replica.Services.Add(new SpaceReplies(node.Plan, node.Beats, node.SpaceHealth, replica.Group, replica.Pause));
        replica.Services.Add(
            new GroupRetirement(node.Plan, node.Beats, node.Relay, node.HostedSpaces, node.Settings.Requests, replica.UpkeepTime));
        node.Offer(RelayProtocol.Retire, _ => node.GroupRetirement.ServeAsync);
        node.Offer(RelayProtocol.Backup, space => call => SpaceBackups.ServeAsync(space, space.SideData, call));
        node.Offer(RelayProtocol.LastUpload, space => call => LastUpload.ServeAsync(space, space.Services.Find<IArchiveBacklog>(), call));
        node.Offer(RelayProtocol.Topic, space => call => TopicSpreading.ServeAsync(space, space.Time, call));
    }

    public override void Declare(RouteTable routes)
    {
        SpacesApi.Declare(routes.Http(RouteScope.Cluster, root =>
        {
            var node = root.Node;
            var deletion = new SpaceDeletion(root, node.Plan, root.View.Auth, node.GroupRetirement, root.Time, root.Scope.Log)
            {
                LastUpload = root.Settings.Archive is null ? null : new(node.SpaceAccess),
            };
            return new SpacesApi(root, node.Plan, node.SpaceReplies, deletion, node.SpaceHealth, root.Group, root.Settings.Spaces);
        }));
        UsableSpacesApi.Declare(routes.Http(RouteScope.Cluster, root => new UsableSpacesApi(
            root.Node.Plan, root.Node.Beats, root.Node.HostedSpaces, root.Group, root.Pause, root.Settings.Spaces, root.Time)));
        SpreadApi.Declare(routes.Http(RouteScope.Space, replica =>
            new SpreadApi(new TopicSpreading(replica.Node.Plan, replica.Node.SpaceAccess), replica.IsDefault)));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) =>
        replica.IsDefault ? replica.Node.SpaceHealth.Concerns(withCauses) : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
        from metric in new SpaceMetrics(replica.Node.Plan, replica.Node.SpaceHealth, replica.Node.HostedSpaces).All
        select replica.IsDefault ? metric : metric with { Read = () => [] };

    public Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving) => Task.FromResult(
        replica.IsDefault && replica.Node.SpaceHealth.ObjectionToRemoval(leaving) is { } objection
            ? new RemovalObstacle(objection, ChangeRefusal.InUse)
            : null);

    public Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token)
    {
        var backups = new SpaceBackups(replica.Node.Plan, replica.Node.SpaceAccess, replica.Node.SpaceHealth);
        return Task.FromResult<BackupPart>(
            replica.IsDefault ? new([]) { Stream = draft => backups.ReadAllAsync(allowsStale, draft, token) } : new([]));
    }

    /// <summary>Each space's replica takes its part of the backup when it starts: see <see cref="FoundingBackups"/>.</summary>
    public void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders)
    {
    }
}

internal static class SpaceServices
{
    extension(Core.Spaces.Space space)
    {
        public Incarnation Incarnation => new(space.Layout.Cluster, space.TenantSinceUnixMs, space.Layout.Group);
    }

    extension(LocalNode node)
    {
        public SpaceHealth SpaceHealth => node.Default.Services.Get<SpaceHealth>();

        public SpaceReplies SpaceReplies => node.Default.Services.Get<SpaceReplies>();

        public GroupRetirement GroupRetirement => node.Default.Services.Get<GroupRetirement>();
    }
}
