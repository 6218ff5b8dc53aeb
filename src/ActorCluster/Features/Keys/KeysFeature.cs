using ActorCluster.Background;
using ActorCluster.Http.Routing;
using ActorCluster.Telemetry;

namespace ActorCluster.Kv;

/// <summary>Keys, leases, watches, locks and elections, as in etcd.</summary>
internal sealed class KeysFeature : ServedFeature
{
    public override IEnumerable<IOperationSet> Operations => [new KeyKinds()];

    public override void Start(Replica replica)
    {
        replica.Services.Add(new KeyLeases(replica, replica.View.LeaseDeadlines, replica.Time));
        if (replica.Settings.Keys.KeepRevisions is > 0 and var kept)
        {
            var compaction = new KeyCompaction(replica, kept);
            replica.Background.Add(
                BackgroundTask.Every(KeyCompaction.Interval, "the compaction of keys", TaskRole.Leader, compaction.RunOnceAsync));
        }
    }

    public override void Declare(RouteTable routes) => Grpc.KeyMethods.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauge("keys.size", "By", "Size of all kept versions of keys, as their quota counts it.",
            () => replica.View.KeySpace.CountedBytes),
        Metric.Gauge("keys.quota", "By", "The size beyond which puts are refused.", () => replica.Log.Admission.Capacity.KeyRoom.Bytes),
        Metric.Gauge("watches", "{watch}", "Watches of keys at this node.", () => replica.View.KeyFeed.Count),
        Metric.Gauge("leases", "{lease}", "Leases of keys in the cluster.", () => replica.View.LeaseDeadlines.Count),
    ];
}

internal static class KeyServices
{
    extension(Replica replica)
    {
        public KeyLeases Leases => replica.Services.Get<KeyLeases>();
    }
}
