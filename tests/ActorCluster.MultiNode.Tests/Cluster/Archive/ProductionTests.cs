using System.Text.Json;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Standby;
using ActorCluster.Hocon;
using ActorCluster.ObjectStores;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>How the commands, a standby and the nodes agree on which cluster is production.</summary>
[Long]
public sealed class ProductionTests : ArchiveTestBase
{
    [Fact]
    public async Task A_restore_of_production_ends_the_idle_primary_and_only_a_standby_that_has_followed_is_promoted()
    {
        var first = await StartWithShopAsync();
        await OrderAsync(first, "first");
        await WhenArchivedAsync(first);
        await CopyToStandbyAsync("stale");
        await using var standby = new ChildProgram(OwnProcess.Command("archive", "standby", Location, "--folder", PathOf("standby")));
        await standby.WhenPrintedAsync("is at entry");

        var second = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--production", "--resume"));
        await OrderAsync(second, "second");
        await WhenArchivedAsync(second);
        await WhenUnreadyAsync(first);
        await standby.WhenPrintedAsync($"space default ({IdOf(second)}) is at entry");

        Assert.Contains("has superseded", await RunAsync(2, "promote", "--folder", PathOf("stale"), "--data", PathOf("d")));
        Assert.Contains("has superseded", await RunAsync(2, "promote", "--history", IdOf(first), "--data", PathOf("d")));
        var third = await StartAsync(prepare: node => RunAsync(0, "promote", "--folder", PathOf("standby"), "--data", node.Folder));
        Assert.Equal("second", await LastAsync(third));
        Assert.Equal(0, await standby.WhenEndedAsync());
        await WhenArchivedAsync(third);
        Assert.Equal([(IdOf(first), "superseded"), (IdOf(second), "superseded"), (IdOf(third), "production")], await RolesAsync());
    }

    [Fact]
    public async Task A_time_chooses_the_cluster_that_was_production_then_and_a_wrong_one_ends_nothing()
    {
        var first = await StartWithShopAsync();
        await OrderAsync(first, "first");
        await WhenArchivedAsync(first);
        var time = $"{DateTimeOffset.UtcNow:O}";
        await RunAsync(1, "restore", "--data", PathOf("d"), "--production", "--time", "2020-01-01T00:00:00Z");
        await OrderAsync(first, "still served");
        var second = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--production"));
        await WhenArchivedAsync(second);

        var third = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--production", "--time", time));

        Assert.Equal("first", await LastAsync(third));
        await WhenUnreadyAsync(second);
    }

    [Fact]
    public async Task A_copy_that_has_outlived_production_warns_and_stops_a_promotion_until_an_operator_decides()
    {
        var first = await StartWithShopAsync();
        await CopyToStandbyAsync("standby");
        await first.Nodes[0].StopAsync();
        var copy = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--resume"));
        await OrderAsync(copy, "in the copy");
        await WhenArchivedAsync(copy);
        await copy.Nodes[0].ShowsAsync("is not the archive's production");

        Assert.Equal([(IdOf(first), "production"), (IdOf(copy), "copy")], await RolesAsync());
        Assert.Contains("has later writes", await RunAsync(2, "promote", "--folder", PathOf("standby"), "--data", PathOf("d")));
        Assert.Contains("has later writes", await RunAsync(2, "restore-space", "shop", "--replace", "-e", copy.Endpoints));
        await RunAsync(0, "set-production", "--history", IdOf(copy));

        Assert.Contains("has ended for good", await RunAsync(2, "set-production", "--history", IdOf(first)));
        await Eventually.HoldsAsync("the warning ends", async () => !(await copy.Nodes[0].ConcernsAsync()).Contains("production"));
        Assert.Equal("in the copy", await LastAsync(await StartAsync(prepare: node => RunAsync(0, "promote", "--data", node.Folder))));
    }

    [Fact]
    public async Task An_empty_cluster_warns_and_its_promotion_ends_only_itself()
    {
        var live = await StartWithShopAsync();
        var empty = await StartAsync();
        await WhenArchivedAsync(empty);
        await empty.Nodes[0].ShowsAsync("is not the archive's production");
        Assert.Contains(empty.Nodes[0].Node.Degradations, text => text.Contains(IdOf(live)));

        await RunAsync(0, "promote", "--history", IdOf(empty), "--data", PathOf("d"));

        await WhenUnreadyAsync(empty);
        await OrderAsync(live, "still served");
        Assert.Equal([(IdOf(live), "production"), (IdOf(empty), "copy")], await RolesAsync());
    }

    [Fact]
    public async Task A_drill_with_a_key_of_its_own_blocks_no_command()
    {
        var live = await StartWithShopAsync();
        await File.WriteAllTextAsync(PathOf("key"), new string('a', 64));
        var settings = $"actorcluster.archive.key-file = {HoconWriter.Quote(PathOf("key"))}";
        var drill = await StartAsync(settings: settings, prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--resume"));
        await Eventually.HoldsAsync("the drill writes", async () =>
            (await CommandLine.RunAsync("archive", "list", Location)).Error.Contains($"cluster {IdOf(drill)} cannot be read"));

        Assert.Contains(IdOf(live), await RunAsync(0, "verify"));
        await RunAsync(0, "restore", "--data", PathOf("restored"));
        await RunAsync(0, "promote", "--data", PathOf("promoted"));
    }

    [Fact]
    public async Task An_idle_cluster_fills_its_emptied_archive_again_with_a_sleeping_space()
    {
        var live = await StartWithShopAsync(other: "actorcluster.spaces.sleep-after = 1s");
        await OrderAsync(live, "only");
        await WhenArchivedAsync(live);
        await Eventually.HoldsAsync("the space sleeps", () => live.Nodes[0].Node.Replica.Node.Replicas.Count() == 1);

        Directory.Move(Location, PathOf("lost"));

        await live.Nodes[0].ShowsAsync("the archive was emptied");
        await Eventually.HoldsAsync("the archive is whole", async () =>
            await CommandLine.RunAsync("archive", "verify", Location) is { ExitCode: 0 } result && result.Output.Contains("space shop"));
        await WhenArchivedAsync(live);
        await Eventually.HoldsAsync("it is production", async () => (await RolesAsync()).Contains((IdOf(live), "production")));
        Assert.Equal("only", await LastAsync(await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder))));
    }

    /// <summary>A standby that has caught up once, and is down since.</summary>
    private async Task CopyToStandbyAsync(string name)
    {
        using var store = ObjectStore.Open(Location, keyFile: null);
        using var folder = ObjectStore.Open(PathOf(name), keyFile: null);
        var cluster = (await Production.ReadAsync(store, default)).Cluster;
        await StandbyFolder.FollowAsync(folder, cluster, default);
        await new StandbyFollower(store, folder, cluster, TimeProvider.System, _ => { }, Assert.Fail).FollowOnceAsync(default);
    }

    private async Task<List<(string Cluster, string Role)>> RolesAsync() =>
    [
        .. JsonElement.Parse(await RunAsync(0, "list", "-o", "json")).GetProperty("histories").EnumerateArray()
            .Select(each => ($"{each.GetProperty("cluster")}", each.TryGetProperty("role", out var role) ? $"{role}" : "")).Distinct(),
    ];
}
