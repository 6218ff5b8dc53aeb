using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Http.Routing;
using ActorCluster.Telemetry;

namespace ActorCluster.Spaces;

/// <summary>Further logs, their placement on the nodes, and the forwarding of events between them.</summary>
internal sealed class SpacesFeature : ServedFeature, IDataBesideLog
{
    public override IEnumerable<IOperationSet> Operations => [new SpaceKinds()];

    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            var spaces = replica.Services.Add(new NodeSpaces(replica));
            replica.Gate.SpreadRevocation = cancellation => Revocations.SpreadAsync(spaces, cancellation);
            replica.HoldFolder(spaces.EndAsync);
        }

        Forwarder.FollowRules(replica, replica.Node.Spaces);
    }

    public override void Declare(RouteTable routes)
    {
        Http.Spaces.SpacesApi.Declare(routes);
        Http.Spaces.UsableSpacesApi.Declare(routes);
        Http.Spaces.ForwardsApi.Declare(routes);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.Spaces?.Warnings(withCauses) ?? [];

    public override IEnumerable<Metric> Metrics(Replica replica) => SpaceMetrics.Of(replica);

    public Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving) => Task.FromResult(
        replica.Spaces?.ObjectionToRemoval(leaving) is { } objection ? new RemovalObstacle(objection, ChangeRefusal.InUse) : null);

    public Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token) =>
        Task.FromResult(new BackupPart([]) { Streamed = SpaceBackups.ReadAllAsync(replica.Spaces, allowsStale, token) });

    /// <summary>Each space's replica takes its part of the backup when it starts: see <see cref="SpaceBackups"/>.</summary>
    public void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders)
    {
    }
}

internal static class SpaceServices
{
    extension(Replica replica)
    {
        /// <summary>The spaces that this replica's log plans; null in a named space.</summary>
        public NodeSpaces? Spaces => replica.Services.Find<NodeSpaces>();
    }

    extension(Core.Spaces.Space space)
    {
        public Client.Incarnation Incarnation => new(space.Layout.Cluster, space.TenantSinceUnixMs, space.Layout.Group);
    }

    extension(LocalNode node)
    {
        public NodeSpaces Spaces => node.Default.Services.Get<NodeSpaces>();
    }
}
