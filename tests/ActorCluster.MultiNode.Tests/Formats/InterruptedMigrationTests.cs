using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>A process moves each release's journal into segments, and is killed or runs out of space meanwhile.</summary>
[Long]
public sealed class InterruptedMigrationTests
{
    public static TheoryData<string> Releases =>
        [RecordedCluster.FirstRelease, RecordedCluster.SecondRelease, RecordedCluster.ThirdRelease];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_migration_shows_its_progress_and_survives_kills(string release)
    {
        await using var cluster = new RecordedCluster(release);
        var node = cluster.Nodes[^1];

        // A kill can come too late on a busy machine.
        await Eventually.HoldsAsync("the node dies while it copies its log", async () =>
        {
            cluster.Unpack();
            await KillWhenAsync(node, () => Has(node, "journal.part") || Has(node, "journal"));
            return Has(node, "journal.part");
        });
        await KillWhenAsync(node, () => Has(node, "journal"));
        await KillWhenAsync(node, () => !Has(node, "journal.db"));

        await cluster.AssertWholeAsync();
        AssertMoved(node);
        Assert.Contains(node.Output, line => line.Contains("Moving the journal of"));
    }

    [TheoryNeeding("mount")]
    [MemberData(nameof(Releases))]
    public async Task A_migration_survives_a_full_disk_and_ends_once_there_is_room(string release)
    {
        await using var cluster = new RecordedCluster(release);
        var node = cluster.Nodes[^1];
        await using var disk = await SmallDisk.MountAsync(node.DataFolder, spareMegabytes: 64);
        foreach (var leftBytes in new[] { 0, 8 << 10, release == RecordedCluster.SecondRelease ? 200 << 10 : 4 << 10 })
        {
            var earlier = node.Output.Count();
            disk.Fill(leftBytes);
            node.Start();
            await Eventually.HoldsAsync("it says why", () => node.Output.Skip(earlier).Any(line => line.Contains("journal stays in")));
            await Eventually.HoldsAsync("it has tried its earlier journal", () => !node.IsRunning
                || node.Output.Skip(earlier).Any(line => line.Contains("Recovered") || line.Contains("is read again")));
            await (node.IsRunning ? node.KillAsync() : Task.CompletedTask);
            Assert.False(Has(node, "journal") || Has(node, "journal.part") || Has(node, "register-journal"));
        }

        disk.Empty();

        await cluster.AssertWholeAsync();
        AssertMoved(node);
        Assert.Contains(node.Output, line => line.Contains("journal stays in") && line.Contains("No space left"));
        await node.KillAsync();
    }

    private static bool Has(FaultNode node, string name) => Path.Exists(Path.Combine(node.DataFolder, name));

    private static void AssertMoved(FaultNode node) => Assert.Equal(
        ["journal"], Directory.GetFileSystemEntries(node.DataFolder, "journal*").Select(Path.GetFileName));

    /// <summary>A step takes a few milliseconds, so a thread of its own watches the folder.</summary>
    private static Task KillWhenAsync(FaultNode node, Func<bool> isDue) => Task.Factory.StartNew(
        () =>
        {
            node.Start();
            Assert.True(SpinWait.SpinUntil(isDue, ServedNode.Patience), "the migration does not reach this step");
            return node.KillAsync();
        },
        TaskCreationOptions.LongRunning).Unwrap();
}
