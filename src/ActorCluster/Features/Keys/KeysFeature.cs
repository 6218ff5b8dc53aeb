using ActorCluster.Background;
using ActorCluster.Modules;

namespace ActorCluster.Kv;

/// <summary>Keys, leases, watches, locks and elections, as in etcd.</summary>
internal sealed class KeysFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [new KeyKinds()];

    public override void Start(Replica replica)
    {
        replica.Services.Add(new KeyLeases(replica, replica.View.LeaseDeadlines, new SchedulerTime(replica.System.Scheduler)));
        if (replica.Settings.Keys.KeepRevisions is > 0 and var kept)
        {
            var compaction = new KeyCompaction(replica, kept);
            replica.Background.Add(
                BackgroundTask.Every(KeyCompaction.Interval, "the compaction of keys", TaskRole.Leader, compaction.RunOnceAsync));
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class KeyServices
{
    extension(Replica replica)
    {
        public KeyLeases Leases => replica.Services.Get<KeyLeases>();
    }
}
