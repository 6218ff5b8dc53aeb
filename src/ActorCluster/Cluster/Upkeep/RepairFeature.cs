using ActorCluster.Background;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Journal.Segments;

namespace ActorCluster.Upkeep;

/// <summary>Scrubs a replica's files, and repairs them from the other members.</summary>
internal sealed class RepairFeature : Feature
{
    private const int MaxLossWarnings = 10;
    private const string UnnamedLosses = "events are lost: see 'actorcluster loss list'";

    private static readonly TimeSpan JournalCheckInterval = TimeSpan.FromSeconds(1);

    public override void Start(Replica replica)
    {
        var folder = replica.Log.Snapshots;
        var logger = replica.Scope.Log;
        var time = replica.UpkeepTime;
        var replay = new LogReplay(replica.Node.Operations, replica.Maintenance, replica.Log.Actors);
        var tools = new RepairTools(
            FileRepairOf(replica),
            JournalScrubOf(replica),
            new StateRefetch(replica.PeerCalls, folder, replica.Maintenance, replica.Log.Actors, time, logger),
            new StateRebuild(replica.SpareState, folder, () => FileRepairOf(replica), replay, logger));
        var executor = new RepairExecutor(
            tools, replica.View, replica.Maintenance, replica.Control, replica.Fault, replica.Settings.Repair, time, logger);
        replica.Services.Add(executor).Start(replica.Background);
        replica.Background.Add(
            BackgroundTask.Every(JournalCheckInterval, "the check of the journal's files", TaskRole.Replica, tools.Journal.ReportMissing));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses)
    {
        var losses = replica.View.Counts?.Losses.List() ?? [];
        var shown = losses.Take(withCauses ? MaxLossWarnings : 0).Select(lost => lost.Message).ToList();
        if (shown.Count < losses.Count)
        {
            shown.Add(UnnamedLosses);
        }

        if (replica.View.Counts?.Losses.RejectedReplays is > 0 and var rejected)
        {
            shown.Add($"writes may be missing: the replay without the lost events has rejected {rejected}, which the node's log lists");
        }

        return shown;
    }

    /// <summary>The spaces' warnings arrive with a delay, so this node's replicas are asked directly first.</summary>
    public static IEnumerable<string> LossesInBackupOf(Replica replica)
    {
        var ofSpaces =
            from other in replica.Node.Replicas
            where replica.IsDefault && !other.IsDefault
            from lost in other.View.Counts?.Losses.List() ?? []
            select $"space {other.View.SpaceName}: {lost.Message}";
        return ofSpaces.Concat(replica.Warnings(withCauses: true).Where(IsOfLoss));
    }

    public static ChunkRepair ChunkRepairOf(Replica replica) =>
        new(replica.SpareState, replica.PeerCalls, replica.Maintenance, replica.Log.Actors, replica.Settings.Snapshot);

    public static JournalScrub JournalScrubOf(Replica replica) => new(
        SegmentLogs.Of(replica.System), replica.Settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId, replica.View,
        replica.Maintenance);

    /// <summary>Recognizes these warnings among those that the node's other replicas report.</summary>
    private static bool IsOfLoss(string warning) =>
        warning.EndsWith(LostEvents.Advice, StringComparison.Ordinal) || warning.EndsWith(UnnamedLosses, StringComparison.Ordinal);

    private static FileRepair FileRepairOf(Replica replica) => new(
        replica.Log.Snapshots,
        new EventFileRepair(replica.SpareState, replica.Log.Snapshots, replica.PeerCalls, replica.Scope.Log),
        ChunkRepairOf(replica),
        new LossSurvey(replica, replica.View));
}
