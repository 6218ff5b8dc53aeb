using ActorCluster.Machine;
using ActorCluster.Modules;
using Akka.Actor;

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
            var actor = replica.Scope.ActorOf(Props.Create(() => new CompactionActor(replica, kept, null)), CompactionActor.Name);
            replica.Scope.Events.Subscribe(actor, typeof(LeadershipChanged));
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
