using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Core.Events.Groups;
using ActorCluster.MultiNode.Tests.Archive;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Upkeep;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public enum RestoredFrom
{
    File,
    Schedule,
    Salvage,
    Archive,
}

/// <summary>What every restore guarantees, whatever its source.</summary>
public sealed class EveryRestoreTests : ArchiveTestBase
{
    private string _backup = "";
    private string _time = "";

    [Theory]
    [InlineData(RestoredFrom.File)]
    [InlineData(RestoredFrom.Archive)]
    public Task A_restored_cluster_is_safe(RestoredFrom source) => RestoreClusterAsync(source);

    [Theory]
    [Long]
    [InlineData(RestoredFrom.Schedule)]
    [InlineData(RestoredFrom.Salvage)]
    public Task A_cluster_from_the_other_sources_is_safe(RestoredFrom source) => RestoreClusterAsync(source);

    [Theory]
    [Long]
    [InlineData(RestoredFrom.File)]
    [InlineData(RestoredFrom.Schedule)]
    [InlineData(RestoredFrom.Salvage)]
    [InlineData(RestoredFrom.Archive)]
    public async Task A_restored_space_is_safe(RestoredFrom source)
    {
        var live = await StartWithShopAsync();
        await LastAsync(live);
        var history = await WriteAsync(live, source, "shop");

        for (var round = 0; round < 2; round++)
        {
            string[] options = ["--replace", "--yes", "-e", live.Endpoints];
            var output = source == RestoredFrom.Archive
                ? await RunAsync(0, "restore-space", ["shop", "--time", _time, .. options])
                : (await MemberCommands.ToolAsync(0, ["space", "restore", "shop", _backup, .. options])).Output;

            Assert.Contains("actorcluster space resume shop", output);
            await LastAsync(live);
            history = await CheckAsync(live, "shop", history);
            await WhenArchivedAsync(live);
        }
    }

    [Fact]
    public async Task A_cluster_that_holds_its_format_raises_the_revision_without_ending_the_way_back()
    {
        const string Hold = "actorcluster.hold-log-format = on";
        var live = await StartAsync(settings: Hold);
        var history = await WriteAsync(live, RestoredFrom.File, "default");

        var restored = await StartAsync(
            count: 1, Hold, node => MemberCommands.ToolAsync(0, "snapshot", "restore", _backup, "--data", node.Folder));

        await CheckAsync(restored, "default", history);
        Assert.False(restored.Nodes[0].Node.Replica.Formats.HasAgreedOn(Core.Formats.LogFormat.Known));
    }

    /// <returns>The history with the restored log's first write as its last one.</returns>
    private static async Task<History> CheckAsync(SpaceCluster cluster, string space, History history)
    {
        var keys = cluster.Client.InSpace(space).Keys;
        var next = await keys.PutAsync("other", "first write");
        Assert.True(next > history.Last, $"revision {next} follows {history.Last}");
        Assert.Equal("saved", (await keys.GetAsync("key"))?.Value.ToString());
        Assert.Equal("first", (await keys.WatchAsync("key", new() { From = history.First }).FirstAsync()).Current?.Value.ToString());
        var lost = await Assert.ThrowsAsync<ActorClusterException>(
            async () => await keys.WatchAsync("other", new() { From = history.Last }).FirstAsync());
        Assert.Equal(ErrorCodes.Compacted, lost.Code);

        var replica = cluster.Nodes[0].Node.Replica.Node.Replicas.Single(each => (each.Scope.Space ?? "default") == space);
        Assert.True(replica.Pause.IsPaused);
        Assert.NotNull(await replica.InspectAsync(state => ReusedOffsets.AfterUnixMs(state.Store)));
        return history with { Last = next };
    }

    private async Task RestoreClusterAsync(RestoredFrom source)
    {
        var live = await StartWithShopAsync();
        await using var desk = new OrderDesk();
        await desk.StartAsync(live.Endpoints);
        await desk.PlaceAsync("kept");
        await LastAsync(live);
        await live.Client.InSpace("shop").Keys.PutAsync("key", "saved");
        var history = await WriteAsync(live, source, "default");
        await desk.PlaceAsync("lost", "also lost");
        await desk.StopAsync();
        var ancestry = live.Nodes[0].Node.Replica.Group.Ancestry;

        SpaceCluster restored = null!;
        for (var round = 0; round < 2; round++)
        {
            restored = await StartAsync(prepare: async node => Assert.Contains("actorcluster resume", source == RestoredFrom.Archive
                ? await RunAsync(0, "restore", "--data", node.Folder, "--time", _time, "--history", IdOf(live))
                : (await MemberCommands.ToolAsync(0, "snapshot", "restore", _backup, "--data", node.Folder)).Output));
            history = await CheckAsync(restored, "default", history);
            Assert.Equal(ancestry, restored.Nodes[0].Node.Replica.Group.Ancestry);
        }

        await LastAsync(restored);
        Assert.InRange(await restored.Client.InSpace("shop").Keys.PutAsync("key", ""), 1_000_000_000_000_000, long.MaxValue);
        Assert.Contains("the cluster is paused", (await restored.Nodes[0].RunAsync("status")).Output);
        await desk.StartAsync(restored.Endpoints);
        await desk.WhenAsync(HealthStatus.Degraded, "it is paused", "the log lacks changes of 2 of its rows");
        Assert.Equal(3, await desk.CountRowsAsync());

        await restored.Nodes[0].RunAsync("resume");
        await Eventually.HoldsAsync("the table has dropped the lost orders", async () => await desk.CountRowsAsync() == 1);
        await desk.WhenAsync(HealthStatus.Healthy);
    }

    /// <summary>Writes a key twice, saves the cluster, and writes some more.</summary>
    private async Task<History> WriteAsync(SpaceCluster cluster, RestoredFrom source, string space)
    {
        var keys = cluster.Client.InSpace(space).Keys;
        var first = await keys.PutAsync("key", "first");
        await keys.PutAsync("key", "saved");
        await SaveAsync(cluster, source);
        await keys.PutAsync("key", "lost");
        var last = await keys.PutAsync("key", "lost too");
        await WhenArchivedAsync(cluster);
        return new(first, last);
    }

    private async Task SaveAsync(SpaceCluster cluster, RestoredFrom source)
    {
        var node = cluster.Nodes[0];
        var root = node.Node.Replica;
        _backup = PathOf("backup");
        switch (source)
        {
            case RestoredFrom.File:
                await MemberCommands.ToolAsync(0, "snapshot", "save", _backup, "-e", cluster.Endpoints);
                break;
            case RestoredFrom.Schedule:
                await new ScheduledBackups(root, root.Group, root.SideData, new(_backup, TimeSpan.Zero, Keep: 1)).SaveIfDueAsync();
                _backup = Directory.GetFiles(Path.Combine(_backup, "n1"), "*.manifest").Single();
                break;
            case RestoredFrom.Salvage:
                await node.StopAsync();
                await MemberCommands.ToolAsync(0, "snapshot", "salvage", _backup, "--from", node.Node.Settings.DataDirectory);
                await node.StartAsync();
                await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
                break;
            default:
                var now = DateTimeOffset.UtcNow;
                _time = $"{now.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fff}Z";
                await Eventually.HoldsAsync("the millisecond has passed", () => DateTimeOffset.UtcNow > now.AddMilliseconds(1));
                break;
        }
    }

    /// <param name="First">The revision of the key's first value.</param>
    /// <param name="Last">The highest revision that any cluster has given out.</param>
    private sealed record History(long First, long Last);
}
