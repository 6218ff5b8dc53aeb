using ActorCluster.Background;
using ActorCluster.Journal.Segments;

namespace ActorCluster.Upkeep;

/// <summary>Scrubs a replica's files, and repairs them from the other members.</summary>
internal sealed class RepairFeature : Feature
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public override void Start(Replica replica)
    {
        var view = replica.View;
        var folder = replica.Log.Snapshots;
        var logger = replica.Scope.Log;
        var time = replica.UpkeepTime;
        var eventFiles = new EventFileRepair(replica.SpareState, folder, replica.PeerCalls, logger);
        var refetch = new StateRefetch(replica.PeerCalls, folder, replica.Maintenance, replica.Log.Actors, time, logger);

        var scrub = new PacedScrub(folder, JournalScrubOf(replica), view, replica.Settings.Repair, time);
        var files = new FileRepair(scrub, eventFiles, ChunkRepairOf(replica), refetch, replica.Maintenance, view.Damage, logger);

        var replay = new LogReplay(replica.Node.Operations, replica.Maintenance, replica.Log.Actors);
        var rebuild = new StateRebuild(replica.SpareState, folder, eventFiles, ChunkRepairOf(replica), replay, view.Damage, logger);
        var recovery = new StateRecovery(view, refetch, rebuild, replica.Control, replica.Fault, time);

        var repair = replica.Services.Add(new SelfRepair(view, files, recovery, time));
        var repairing = BackgroundTask.Every(Interval, "the repair of files", TaskRole.Replica, repair.RunOnceAsync);
        replica.Background.Add(repairing with { ChangesFiles = true });
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public static ChunkRepair ChunkRepairOf(Replica replica) =>
        new(replica.SpareState, replica.PeerCalls, replica.Maintenance, replica.Log.Actors, replica.Settings.Snapshot);

    public static JournalScrub JournalScrubOf(Replica replica) => new(
        SegmentLogs.Of(replica.System), replica.Settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId, replica.View, replica.Maintenance,
        replica.Scope.Log);
}
