using ActorCluster.Admission;
using ActorCluster.Client;
using ActorCluster.Core.Formats;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

public sealed class DiskSpaceTests
{
    [Theory]
    [InlineData(100, 26, false, false)]
    [InlineData(100, 24, true, false)]
    [InlineData(100, 12, true, true)]
    [InlineData(100_000, 257, false, false)]
    [InlineData(100_000, 127, true, true)]
    public void Publishes_are_refused_before_other_growth(long totalMiB, long freeMiB, bool refusesEvents, bool refusesGrowth)
    {
        var reserve = new DiskReserve(new NodeView(new("n1")), () => new(totalMiB << 20, freeMiB << 20), TimeProvider.System);

        reserve.Count(1);

        Assert.Equal(refusesEvents, reserve.ProblemOf(Limits.Reserve) is not null);
        Assert.Equal(refusesGrowth, reserve.ProblemOf(Limits.Storage) is not null);
    }

    [Fact, Long]
    public async Task Growth_is_refused_once_the_members_with_room_are_no_majority_and_resumes_by_itself()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        var disk = cluster.Nodes[0].Node.Replica.Log.Disk;
        await ReportFullAsync(1);
        await client.Keys.PutAsync("k", "v");

        await ReportFullAsync(1, 2);
        Assert.Equal(ErrorCodes.NoSpace, (await Assert.ThrowsAnyAsync<ActorClusterException>(() => client.Keys.PutAsync("k", "w"))).Code);
        await client.Topics.DeleteAsync("t");
        Assert.Equal("v", (await client.Keys.GetAsync("k"))?.Value.ToString());

        await Eventually.HoldsAsync("the reports expire", () => disk.ProblemOf(Limits.Reserve) is null);
        await client.Topics.PublishAsync("t", new NewEvent("", "", "1"));

        async Task ReportFullAsync(params int[] members)
        {
            await Task.WhenAll(members.Select(member => cluster.Nodes[member].Node.Replica.PeerCalls.AskAsync(
                new("n1"), UpkeepQuestions.LowDisk, new((long)DiskLevel.RefusesGrowth))));
            disk.Measure();
        }
    }

    [Fact, Long]
    public async Task One_low_disk_refuses_growth_while_another_member_is_down()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        var disk = cluster.Nodes[0].Node.Replica.Log.Disk;
        await cluster.Nodes[2].StopAsync();

        await Eventually.HoldsAsync("growth is refused", () =>
        {
            disk.Hear(new("n2"), DiskLevel.RefusesGrowth);
            disk.Measure();
            return disk.ProblemOf(Limits.Storage) is not null;
        });

        await Eventually.HoldsAsync("it ends with the reports", () => disk.ProblemOf(Limits.Reserve) is null);
    }

    [FactNeeding("mount"), Long]
    public async Task A_topic_that_fills_all_disks_can_be_deleted_and_then_publishes_resume()
    {
        await using var cluster = await FaultCluster.LayOutAsync();
        await using var first = await MountAsync(0);
        await using var second = await MountAsync(1);
        await using var third = await MountAsync(2);
        cluster.Nodes.ToList().ForEach(node => node.Start());
        await cluster.WhenServingAsync();
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        await client.Keys.PutAsync("k", "v");
        var big = new NewEvent("", "", FilledCluster.Value(0));

        for (var (published, refusals) = (0, 0); refusals < 20; published++)
        {
            Assert.InRange(published, 0, 1000);
            refusals += await IsRefusedAsync() ? 1 : 0;
        }

        Assert.Equal("v", (await client.Keys.GetAsync("k"))?.Value.ToString());
        await client.Topics.DeleteAsync("big");
        await Eventually.HoldsAsync(
            "the space is free", () => cluster.Nodes.All(node => DiskSpace.Of(node.DataFolder)?.FreeBytes > 60 << 20));
        await Eventually.HoldsAsync("publishes resume", async () => !await IsRefusedAsync());

        Task<SmallDisk> MountAsync(int node) =>
            SmallDisk.MountAsync(Directory.CreateDirectory(cluster.Nodes[node].DataFolder).FullName, 100);

        async Task<bool> IsRefusedAsync()
        {
            var failure = await Record.ExceptionAsync(() => client.Topics.PublishAsync("big", big));
            Assert.True(failure is null or ActorClusterException { Code: ErrorCodes.NoSpace }, $"{failure}");
            return failure is not null;
        }
    }

    [Fact, Long]
    public async Task An_idle_node_repeats_a_failed_snapshot_on_request()
    {
        await using var served = await ServedNode.AloneAsync();
        var (node, log) = (served.Node, served.Node.Replica.Log);
        await Eventually.HoldsAsync(
            "the format is agreed", () => log.Admission.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        await node.Replica.CatchUpAsync(default(CancellationToken));
        var last = node.Replica.View.Machine.Applied;
        var obstacle = Directory.CreateDirectory(Path.Combine(log.Snapshots.Path, $"{last.Index}-{last.Term}.snapshot.part"));
        node.Replica.Maintenance.RequestSnapshot(last.Index);
        await Eventually.HoldsAsync("it fails", () => node.Replica.View.HasSnapshotFailed);

        obstacle.Delete();

        await Eventually.HoldsAsync("it is written", () =>
        {
            node.Replica.Maintenance.RequestSnapshot(last.Index);
            return node.Replica.View.Member.Snapshot >= last.Index;
        });
    }

    [Fact, Long]
    public async Task An_idle_node_frees_the_space_of_a_deleted_topic_and_of_compacted_keys()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.snapshot.bytes = 8MiB");
        await using var client = new ActorClusterClient(node.Client);
        for (var number = 0; number < 150; number++)
        {
            await client.Topics.PublishAsync(number % 3 == 0 ? "old" : "kept", new NewEvent("", "", FilledCluster.Value(number)));
            await client.Keys.PutAsync("k", FilledCluster.Value(number));
        }

        await client.Topics.DeleteAsync("old");
        await client.Keys.CompactAsync(await client.Keys.PutAsync("k", "last"));

        var files = new DirectoryInfo(node.Folder).EnumerateFiles("*", SearchOption.AllDirectories);
        await Eventually.HoldsAsync("only the 20 MB of kept events and the journal's log remain", () =>
            files.Sum(file => file.Exists ? file.Length : 0) < 28 << 20);
        Assert.Equal(100, await client.Topics.ReadAsync("kept").CountAsync());
    }
}
