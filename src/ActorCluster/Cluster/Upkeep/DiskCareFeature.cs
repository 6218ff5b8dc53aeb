using ActorCluster.Background;

namespace ActorCluster.Upkeep;

/// <summary>Measures and frees disk space, erases events from the files, and compares the state with the other members'.</summary>
internal sealed class DiskCareFeature : Feature
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public override void Start(Replica replica)
    {
        var runner = replica.Background;
        var disk = replica.Log.Disk;
        var reclaim = replica.Services.Add(new SpaceReclaim(replica, disk));
        var erasure = new Erasure(replica);
        runner.Add(BackgroundTask.Every(Second, "the measuring of the disk", TaskRole.Replica, _ => ShareDiskLevelAsync(replica, disk)));
        runner.Add(BackgroundTask.Every(5 * Second, "the freeing of disk space", TaskRole.Replica, OfState(reclaim.RunOnceAsync)));
        runner.Add(BackgroundTask.Every(3 * Second, "the erasure", TaskRole.Replica, OfState(erasure.RunOnceAsync)) with
        {
            Retry = new(3 * Second, 30 * Second),
            ChangesFiles = true,
        });
        runner.Add(BackgroundTask.Every(
            replica.Settings.Repair.CompareEvery, "the comparison of states", TaskRole.Replica, _ => StateHash.CompareAsync(replica)));
        if (replica.IsDefault)
        {
            runner.Add(BackgroundTask.Every(2 * Second, "the counting of open files", TaskRole.Replica, ConnectionBudget.OfProcess.Review));
        }

        // A node that waits for its cluster has no state yet.
        Func<CancellationToken, Task> OfState(Func<Task> work) => _ => replica.View.Counts is null ? Task.CompletedTask : work();
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.View.ErasureProblem is { } obstacle
        ? [$"erased events are still in this node's files{(withCauses ? $": {obstacle}" : "")}"]
        : [];

    private static Task ShareDiskLevelAsync(Replica replica, DiskReserve disk)
    {
        disk.StoreBytes = replica.Log.Snapshots.Stores?.FileBytes ?? 0;
        disk.Measure();
        var others = disk.Own != DiskLevel.Roomy || disk.IsAnyPeerLow ? replica.PeerCalls.Others : [];
        return Task.WhenAll(others.Select(async member =>
        {
            var reply = await replica.PeerCalls.AskAsync(member, UpkeepQuestions.LowDisk, new((long)disk.Own));
            disk.NoteReply(member, isSilent: reply.Value is not [_, ..]);
        }));
    }
}
