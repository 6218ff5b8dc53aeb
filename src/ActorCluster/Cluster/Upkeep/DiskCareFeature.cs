using ActorCluster.Background;

namespace ActorCluster.Upkeep;

/// <summary>Measures and frees disk space, erases events from the files, and compares the state with the other members'.</summary>
internal sealed class DiskCareFeature : Feature
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public override void Start(Replica replica)
    {
        var runner = replica.Background;
        var folder = replica.Log.Snapshots;
        var dataFolder = replica.Settings.DataDirectory;
        var nodeFolder = replica.Node.Settings.DataDirectory;
        var logger = replica.Scope.Log;
        var levels = new DiskLevels(replica.Log.Disk, folder, replica.PeerCalls);
        var reclaim = replica.Services.Add(new SpaceReclaim(
            replica, replica.View, replica.WhenServing, replica.Maintenance, replica.Log.Disk, folder.Path, replica.UpkeepTime, logger));
        var erasure = replica.Services.Add(new Erasure(
            replica, replica.View, replica.Maintenance, replica.Log.Hold, folder, dataFolder, nodeFolder, replica.Log.Disk,
            replica.Settings.Erasure, replica.UpkeepTime, logger));
        var comparison = replica.Services.Add(new HashComparison(replica, replica.Group, replica.View, replica.PeerCalls, logger));
        runner.Add(BackgroundTask.Every(Second, "the measuring of the disk", TaskRole.Replica, _ => levels.ShareAsync()));
        runner.Add(BackgroundTask.Every(5 * Second, "the freeing of disk space", TaskRole.Replica, OfState(reclaim.RunOnceAsync)));
        runner.Add(BackgroundTask.Every(3 * Second, "the erasure", TaskRole.Replica, OfState(erasure.RunOnceAsync)) with
        {
            Retry = new(3 * Second, 30 * Second),
            ChangesFiles = true,
        });
        runner.Add(BackgroundTask.Every(
            replica.Settings.Repair.CompareEvery, "the comparison of states", TaskRole.Replica, _ => comparison.CompareAsync()));
        if (replica.IsDefault)
        {
            runner.Add(BackgroundTask.Every(2 * Second, "the counting of open files", TaskRole.Replica, ConnectionBudget.OfProcess.Review));
        }

        // A node that waits for its cluster has no state yet.
        Func<CancellationToken, Task> OfState(Func<Task> work) => _ => replica.View.Counts is null ? Task.CompletedTask : work();
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.Services.Get<Erasure>().Problem is { } cause
        ? [$"erased events are still in this node's files{(withCauses ? $": {cause}" : "")}"]
        : [];
}
