using ActorCluster.Background;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Keys.Protocol;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Telemetry;

namespace ActorCluster.Keys;

/// <summary>Keys, leases, watches, locks and elections, as in etcd.</summary>
internal sealed class KeysFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new KeyKinds()];

    public override void Start(Replica replica)
    {
        replica.Services.Add(new KeyLeases(replica, replica.View.LeaseDeadlines, replica.Time));
        replica.Background.Add(new("the raise of the revision after a restore", TaskRole.LeaderEvenIfPaused, async cancellation =>
        {
            await replica.Log.Admission.Revisions.RaiseAsync(cancellation);
            return NextRun.WhenWoken;
        }));
        if (replica.Settings.Keys.KeepRevisions is > 0 and var kept)
        {
            var compaction = new KeyCompaction(replica, kept) { Lost = () => replica.View.KeyFeed.Latest.Lost };
            replica.Background.Add(
                BackgroundTask.Every(KeyCompaction.Interval, "the compaction of keys", TaskRole.Leader, compaction.RunOnceAsync));
        }
    }

    public override void Declare(RouteTable routes)
    {
        KeyMethods.Declare(routes.Grpc(RouteScope.Space, "etcdserverpb.KV", KvOf, describe: null));
        KeyMethods.Declare(routes.Grpc(RouteScope.Space, "etcdserverpb.Watch", WatchesOf, () => Watch.Descriptor));
        KeyMethods.Declare(routes.Grpc(RouteScope.Space, "etcdserverpb.Lease", LeasesOf, () => Lease.Descriptor));
        KeyMethods.Declare(routes.Grpc(RouteScope.Space, "v3lockpb.Lock", LocksOf, () => Grpc.Wire.Lock.Descriptor));
        KeyMethods.Declare(routes.Grpc(RouteScope.Space, "v3electionpb.Election", ElectionsOf, () => Election.Descriptor));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) => replica.View.KeySpace.Bytes > 0 ? ["keys"] : [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauge("keys.size", "By", "Size of all kept versions of keys, as their quota counts it.",
            () => replica.View.KeySpace.CountedBytes),
        Metric.Gauge("keys.quota", "By", "The size beyond which puts are refused.", () => replica.Log.Admission.Capacity.KeyRoom.Bytes),
        Metric.Gauge("watches", "{watch}", "Watches of keys at this node.", () => replica.View.KeyFeed.Count),
        Metric.Gauge("leases", "{lease}", "Leases of keys in the cluster.", () => replica.View.LeaseDeadlines.Count),
    ];

    private static KvService KvOf(Replica replica)
    {
        var answerLimit = new AnswerLimit(replica.Settings.Memory.JsonBytes);
        return new(replica, replica.EtcdHeaders, replica.View, replica.Capacity.KeyRoom, replica.Settings.Requests, answerLimit);
    }

    private static WatchService WatchesOf(Replica replica)
    {
        var view = replica.View;
        var settings = new WatchSettings(replica.Settings.Keys.WatchProgressInterval, replica.Settings.Requests.MaxBytes);
        return new(replica, replica.WhenServing, replica.Gate, OpenStream);

        WatchStream OpenStream(BatchedWriter writer) =>
            new(replica, view.KeyFeed, view.Heap, view.HeapBudget, replica.EtcdHeaders, settings, writer);
    }

    private static LeaseService LeasesOf(Replica replica) => new(replica, replica.Leases, replica.EtcdHeaders, replica.Gate, replica.Time);

    private static LockService LocksOf(Replica replica) => new(replica, ContendersOf(replica), replica.EtcdHeaders);

    private static ElectionService ElectionsOf(Replica replica) => new(replica, ContendersOf(replica), replica.EtcdHeaders);

    private static Contenders ContendersOf(Replica replica) =>
        new(replica, replica.View.KeyFeed, replica.Leases, replica.EtcdHeaders, replica.System.Log);
}

internal static class KeyServices
{
    extension(Replica replica)
    {
        public KeyLeases Leases => replica.Services.Get<KeyLeases>();
    }
}
