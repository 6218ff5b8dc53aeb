using ActorCluster.Replication;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>Runs the periodic care of a node's disk and files.</summary>
internal sealed class UpkeepTasks(Replica replica)
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(2);

    public async Task RunAsync()
    {
        var disk = replica.Log.Disk!;
        var (reclaim, erasure) = (new SpaceReclaim(replica, disk), new Erasure(replica));
        using var stop = new CancellationTokenSource();
        var all = Task.WhenAll(
            RepeatAsync("Measuring the disk", TimeSpan.FromSeconds(1), () => ShareDiskLevelAsync(disk), stop.Token),
            replica.IsDefault ? RepeatAsync(
                "Counting open files", TimeSpan.FromSeconds(2), CountFilesAsync, stop.Token) : Task.CompletedTask,
            RepairAsync(stop.Token),
            RepeatAsync("Freeing disk space", TimeSpan.FromSeconds(5), reclaim.RunOnceAsync, stop.Token),
            RepeatAsync("Removing erased events", TimeSpan.FromSeconds(3), erasure.RunOnceAsync, stop.Token),
            RepeatAsync("Comparing states", replica.Settings.Repair.CompareEvery, () => StateHash.CompareAsync(replica), stop.Token));
        await replica.Scope.WhenStopped;
        await stop.CancelAsync();
        await all;
    }

    /// <summary>The only care that a simulated node gets.</summary>
    public Task RepairAsync(CancellationToken stopping) =>
        RepeatAsync("Repairing files", TimeSpan.FromSeconds(1), new SelfRepair(replica, replica.Fault, stopping).RunOnceAsync, stopping);

    private static Task CountFilesAsync()
    {
        ConnectionBudget.OfProcess.Review();
        return Task.CompletedTask;
    }

    private Task ShareDiskLevelAsync(DiskReserve disk)
    {
        disk.StoreBytes = replica.Log.Snapshots.Stores?.FileBytes ?? 0;
        disk.Measure();
        var report = new PeerQuestion(PeerTopic.LowDisk, (long)disk.Own);
        var others = disk.Own != DiskLevel.Roomy || disk.IsAnyPeerLow ? replica.Log.Admission.OtherMembers : [];
        return Task.WhenAll(others.Select(
            async member => disk.NoteReply(member, isSilent: await report.AskAsync(replica, member, ReportTimeout) is null)));
    }

    /// <summary>No failure ends the care: it matters most when the disk or the cluster is in trouble.</summary>
    private async Task RepeatAsync(string what, TimeSpan pause, Func<Task> work, CancellationToken stopping)
    {
        for (var hasFailed = false; !stopping.IsCancellationRequested;)
        {
            try
            {
                await Task.Delay(pause, replica.Log.Time, stopping);
                await work();
                hasFailed = false;
            }
            catch (Exception cause)
            {
                var isExpected = hasFailed || cause is ReadUnavailableException or OperationCanceledException or ObjectDisposedException;
                replica.Scope.Log.Log(isExpected ? LogLevel.DebugLevel : LogLevel.WarningLevel, cause, "{0} is tried again later.", what);
                hasFailed = true;
            }
        }
    }
}
