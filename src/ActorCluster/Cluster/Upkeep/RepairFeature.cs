using ActorCluster.Background;

namespace ActorCluster.Upkeep;

/// <summary>Scrubs a replica's files, and repairs them from the other members.</summary>
internal sealed class RepairFeature : Feature
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public override void Start(Replica replica)
    {
        SelfRepair? repair = null;
        var repairing = BackgroundTask.Every(
            Interval, "the repair of files", TaskRole.Replica, stopping => (repair ??= new(replica, stopping)).RunOnceAsync());
        replica.Background.Add(repairing with { ChangesFiles = true });
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}
