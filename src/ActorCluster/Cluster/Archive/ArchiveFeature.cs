using ActorCluster.Admission;
using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using ActorCluster.Backups;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Telemetry;

namespace ActorCluster.Archive;

/// <summary>Copies each space's committed entries, and now and then its state, to an object store.</summary>
internal sealed class ArchiveFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new ArchiveKinds()];

    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            StartNode(replica);
        }

        if (replica.Node.Default.Services.Find<NodeArchive>() is { } archive)
        {
            StartSpace(replica, archive);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses)
    {
        if (replica.IsDefault && replica.Node.Fence.IsRaised)
        {
            return [WriteFence.Ended];
        }

        var watch = replica.Services.Find<ProductionWatch>();
        var handover = replica.IsDefault && replica.Node.Fence.IsHeld ? NodeHandover.Warning : null;
        return new[] { watch?.Warning, watch?.LossWarning, handover }.OfType<string>();
    }

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) =>
        replica.IsDefault && replica.Node.Fence.IsRaised ? [] : replica.Services.Find<NodeArchive>()?.Warnings(withCauses) ?? [];

    public override string? Unreadiness(LocalNode node)
    {
        if (node.Fence.IsRaised)
        {
            return WriteFence.Ended;
        }

        if (node.Default.Services.Find<NodeHandover>()?.Unreadiness is { } replaced)
        {
            return replaced;
        }

        // Until then, the next empty start would return to the former cluster, and lose every write.
        var isPending = node.Settings.Archive is { RestoresWhenEmpty: true }
            && node.Default.Services.Find<ProductionWatch>() is { HasTakeover: true };
        return isPending ? "the archive does not have this cluster's first bases yet" : null;
    }

    public override IEnumerable<string> Degradations(LocalNode node) => new[]
    {
        node.Fence.IsHeld ? NodeHandover.Warning : null,
        node.Default.Services.Find<NodeArchive>()?.LagWarning(withCauses: false),
        node.Default.Services.Find<ProductionWatch>()?.Problem,
    }.OfType<string>();

    public override BackupAges? Copies(Replica replica) =>
        new(ArchiveLagMs: replica.Node.Default.Services.Find<NodeArchive>()?.Lag.TotalMilliseconds);

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauges("archive.lag", "s", "Age of the oldest write of this node's spaces that a restore from the archive may lack.",
            () => SamplesOf(replica.Services.Find<NodeArchive>()?.Lag)),
        Metric.Gauges("archive.gap.age", "s", "Time since the archive of one of this node's spaces got a gap; absent without one.",
            () => SamplesOf(replica.Services.Find<NodeArchive>()?.GapAge)),
    ];

    private static Sample[] SamplesOf(TimeSpan? value) => value is { } known ? [new Sample(known.TotalSeconds)] : [];

    private static void StartNode(Replica root)
    {
        var node = root.Node;
        var demotion = root.Services.Add(new Demotion(node.Fence, root.PeerCalls, cancellation =>
            root.Pause.IsPaused ? Task.CompletedTask : node.Plan.PauseAsync(space: null, isPaused: true, cancellation)));
        demotion.Start(root.Background);
        if (root.Settings.Archive is { } settings)
        {
            var archive = root.Services.Add(
                new NodeArchive(settings, group => node.HostedSpaces.Find(group) is not null, WakeSpaces, root.UpkeepTime));
            root.Scope.OnStop(archive.Store.Dispose);
            root.Background.Add(new EndedHistories(archive, node.Plan, root.Group, demotion).Declaration);
            var backupPath = BackupRestore.PathOf(root.Settings);
            var watch = root.Services.Add(new ProductionWatch(archive, root.Log, root.Group, node.Plan, root.Pause, demotion, backupPath));
            watch.Start(root.Background);
            var upload = root.Services.Add(new FinalUpload(archive, Archivers, watch, demotion, root.Scope.Log));
            demotion.Began += () => upload.NoteEnd(hasHandedOver: root.Services.Find<NodeHandover>() is { IsReleased: true });
            if (settings.RestoresWhenEmpty)
            {
                root.Background.Add(new FormerClusters(archive, watch).Declaration);
                var mark = new ReleaseMark(root.Settings.DataDirectory);
                var drain = new Drain(archive, watch, node.Fence, node.Plan, () => node.HostedSpaces, Drained, node.FlushAuditAsync);
                drain.HoldChanged += () => root.Scope.Events.Publish(new PauseChanged());
                var handover = new NodeHandover(archive, drain, mark, watch, root.Group, root.Scope.Log);
                root.Services.Add(handover).Start(root.Background, root.Log);
            }
        }

        IEnumerable<SpaceArchiver> Archivers() =>
            node.Replicas.Select(replica => replica.Services.Find<IArchiveBacklog>()).OfType<SpaceArchiver>();

        IEnumerable<DrainedReplica> Drained() => node.Replicas.Select(each => new DrainedReplica(
            each.Scope, each.Log.Requests, each.View, each.Fault, each.Services.Find<IArchiveBacklog>() as SpaceArchiver));

        void WakeSpaces()
        {
            foreach (var hosted in node.HostedSpaces.All)
            {
                hosted.Sleep.BeginCheck();
            }
        }
    }

    private static void StartSpace(Replica replica, NodeArchive archive)
    {
        var root = replica.Node.Default;
        ulong? group = replica.IsDefault ? null : new ReplicaFolder(replica.Settings.DataDirectory).Group;
        var source = new ReplicaSource(replica.Log, replica.Log.Committed, replica.View, root.Group, group, replica.Time);
        var tracker = archive.TrackerOf(replica.Scope.Space ?? Space.Default, group);
        tracker.Attach(() => source.Applied);
        replica.Scope.OnStop(() => tracker.Detach(archive.IsLate(tracker)));

        var bases = new BaseKeeper(archive, tracker, source, replica.SideData);
        var archiver = new SpaceArchiver(
            archive, tracker, source, bases, replica.Node.Operations, replica.Group, replica.PeerCalls, root.Services.Get<Demotion>());
        replica.Services.Add<IArchiveBacklog>(archiver);
        replica.Log.Committed.Hold(() => new(tracker.Progress.Archived));
        archiver.Start(replica.Background);
    }
}
