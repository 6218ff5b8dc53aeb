using ActorCluster.Client;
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
        var reserve = new DiskReserve(new NodeView(new("n1")), () => new(totalMiB << 20, freeMiB << 20));

        reserve.Count(1);

        Assert.Equal((refusesEvents, refusesGrowth), (reserve.EventsProblem is not null, reserve.GrowthProblem is not null));
    }

    [Fact, Long]
    public async Task Growth_is_refused_once_the_members_with_room_are_no_majority_and_resumes_by_itself()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        var disk = cluster.Nodes[0].Node.Log.Disk!;
        await ReportFullAsync(1);
        await client.Keys.PutAsync("k", "v");

        await ReportFullAsync(1, 2);
        Assert.Equal(ErrorCodes.NoSpace, (await Assert.ThrowsAnyAsync<ActorClusterException>(() => client.Keys.PutAsync("k", "w"))).Code);
        await client.Topics.DeleteAsync("t");
        Assert.Equal("v", (await client.Keys.GetAsync("k"))?.Value.ToString());

        await Eventually.HoldsAsync("the reports expire", () => disk.EventsProblem is null);
        await client.Topics.PublishAsync("t", new NewEvent("", "", "1"));

        async Task ReportFullAsync(params int[] members)
        {
            var report = new PeerQuestion(PeerTopic.LowDisk, (long)DiskLevel.RefusesGrowth);
            await Task.WhenAll(members.Select(member => report.AskAsync(cluster.Nodes[member].Node, new("n1"))));
            disk.Measure();
        }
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
