using ActorCluster.MultiNode.Tests.Faults;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Snapshots;

[Long]
public sealed class FullDiskRecoveryTests(ITestOutputHelper output)
{
    [FactNeeding("ip", "mount")]
    public Task Disks_that_cannot_hold_their_events_twice_suffice_for_a_snapshot_after_a_deletion_and_for_a_restore() => RunAsync("");

    [FactNeeding("ip", "mount")]
    public Task They_also_suffice_with_an_SQL_journal() => RunAsync(FaultCluster.SqlJournal);

    [FactNeeding("ip", "mount")]
    public async Task Neither_a_snapshot_nor_a_backup_carries_the_index_of_streams()
    {
        await using var recovery = new FullDiskRecovery(storedMegabytes: 40, missedMegabytes: 10, output.WriteLine)
        {
            DiskMegabytes = 500,
            HasStreams = true,
        };
        await recovery.FillAsync(FullDiskRecovery.NoHold + "actorcluster.snapshot.bytes = 4MiB\n");

        Assert.True(await recovery.CatchUpAsync("after a deletion", deletesTopic: true));
        await recovery.BackUpAndRestoreAsync();
    }

    private async Task RunAsync(string journal)
    {
        await using var recovery = new FullDiskRecovery(storedMegabytes: 80, missedMegabytes: 10, output.WriteLine) { DiskMegabytes = 160 };
        await recovery.FillAsync(journal + FullDiskRecovery.NoHold);

        Assert.True(await recovery.CatchUpAsync("after a deletion", deletesTopic: true));
        await recovery.BackUpAndRestoreAsync();
    }
}
