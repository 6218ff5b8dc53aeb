using ActorCluster.Archive.Objects;
using ActorCluster.Backups;
using ActorCluster.Hocon;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Each instance of a cluster of one starts with an empty disk.</summary>
public sealed class EphemeralDiskTests : ArchiveTestBase
{
    private const string Setting = "restore-when-empty = on, handover-timeout = 1s";

    [Fact]
    public async Task The_first_instance_begins_anew_and_each_later_one_has_the_last_order()
    {
        var instance = await StartFirstAsync();
        for (var round = 0; round < Tier.Pick(1, 4); round++)
        {
            await OrderAsync(instance, $"order {round}");
            await WhenArchivedAsync(instance);
            await instance.Nodes[0].StopAsync();

            instance = await StartNextAsync();

            Assert.Equal($"order {round}", await LastAsync(instance));
            Assert.Empty(instance.Nodes[0].Node.Degradations);
            Assert.False(File.Exists(Path.Combine(instance.Nodes[0].Folder, BackupFile.RestoreName)));
        }
    }

    [Fact]
    [Long]
    public async Task Instances_that_die_at_their_start_lose_nothing_and_a_pause_stays()
    {
        var first = await StartFirstAsync();
        await OrderAsync(first, "only");
        await first.Client.Spaces.PauseClusterAsync();
        await WhenArchivedAsync(first);
        for (var round = 0; round < 3; round++)
        {
            await (await StartAsync(settings: $"actorcluster.archive {{ {Setting} }}")).Nodes[0].StopAsync();
        }

        var last = await StartNextAsync();

        Assert.Equal("only", await LastAsync(last));
        Assert.True(last.Nodes[0].Node.Replica.Pause.IsClusterPaused);
        await WhenUnreadyAsync(first);
    }

    [Fact]
    [Long]
    public async Task A_restart_with_its_disk_and_a_drill_with_the_setting_end_no_cluster()
    {
        var live = await StartFirstAsync();
        var id = IdOf(live);
        await live.Nodes[0].StopAsync();
        await live.Nodes[0].StartAsync();
        var drill = await StartAsync(1, $"actorcluster.archive {{ {Setting} }}", node => RunAsync(0, "restore", "--data", node.Folder));
        await drill.Nodes[0].ShowsAsync("is not the archive's production");

        await OrderAsync(live, "still served");
        Assert.Contains($"cluster {id} (production)", await RunAsync(0, "list"));
        Assert.Equal(id, IdOf(live));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long]
    public async Task A_copy_that_has_outlived_production_stops_the_start_until_an_operator_decides(bool isDrill)
    {
        var first = await StartFirstAsync();
        await OrderAsync(first, "first");
        await WhenArchivedAsync(first);
        await first.Nodes[0].StopAsync();
        var copy = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--resume"));
        await OrderAsync(copy, "in the copy");
        await WhenArchivedAsync(copy);
        await using var refused = new ServedNode("n1", $"{ServedNode.Member("n1")}{ArchiveAt(Location)}");
        Assert.Contains("has later writes", (await Assert.ThrowsAsync<IOException>(() => refused.StartAsync())).Message);

        await RunAsync(0, "set-production", "--history", IdOf(isDrill ? first : copy));

        Assert.Equal(isDrill ? "first" : "in the copy", await LastAsync(await StartNextAsync()));
    }

    [Fact]
    [Long]
    public async Task An_unmounted_folder_is_not_created_again_and_fails_the_stop()
    {
        var live = await StartFirstAsync();
        Directory.Move(Location, PathOf("away"));
        await OrderAsync(live, "in the outage");

        await live.Nodes[0].Node.StepAsideAsync();

        Assert.True(live.Nodes[0].Node.HasUnarchivedWrites);
        Assert.False(Directory.Exists(Location));
    }

    [Fact]
    [Long]
    public async Task A_space_without_a_base_does_not_stop_the_start()
    {
        var first = await StartFirstAsync();
        await first.Client.Keys.PutAsync("k", "v");
        await WhenArchivedAsync(first);
        await first.Nodes[0].StopAsync();
        Directory.Delete(Path.Combine(Directory.GetDirectories(Path.Combine(Location, IdOf(first)), "shop-*").Single(), "bases"), true);

        var next = await StartAsync(settings: $"actorcluster.archive {{ {Setting} }}");

        await Eventually.HoldsAsync("the node is ready", async () => await next.Nodes[0].Node.Readiness.ProblemAsync(default) is null);
        Assert.Equal("v", $"{(await next.Client.Keys.GetAsync("k"))?.Value}");
    }

    [Fact]
    [Long]
    public async Task A_former_cluster_is_deleted_after_the_window()
    {
        var first = await StartFirstAsync();
        await OrderAsync(first, "only");
        await WhenArchivedAsync(first);
        await first.Nodes[0].StopAsync();

        await StartNextAsync("keep = 1s");

        await Eventually.HoldsAsync("its objects are gone", () => new[] { IdOf(first), History.Registry + IdOf(first) }
            .All(prefix => Directory.GetFiles(Path.Combine(Location, prefix), "*", SearchOption.AllDirectories) is []));
        Assert.Equal("only", await LastAsync(await StartNextAsync()));
    }

    [Theory]
    [InlineData("nothing", "there is no folder")]
    [InlineData("a file", "there is no folder")]
    [InlineData("production/0000000000000000001", "was altered")]
    [InlineData("c1/default-c1/log/0000000000000000002", "under histories/ are missing")]
    public async Task An_unusable_store_stops_every_start(string content, string reason)
    {
        if (content != "nothing")
        {
            var file = content == "a file" ? Location : Path.Combine(Location, content);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            await File.WriteAllTextAsync(file, content);
        }

        await using var node = new ServedNode("n1", $"{ServedNode.Member("n1")}{ArchiveAt(Location)}");

        Assert.Contains(reason, (await Assert.ThrowsAsync<IOException>(() => node.StartAsync())).Message);
        Assert.Contains(reason, (await Assert.ThrowsAsync<IOException>(() => node.StartAsync())).Message);
    }

    [Theory]
    [InlineData(1, "", "needs a location")]
    [InlineData(2, "archive", "needs a cluster of one")]
    public void The_setting_is_refused_where_it_cannot_work(int members, string location, string reason)
    {
        var settings = string.Concat(Enumerable.Range(1, members).Select(number => ServedNode.Member($"n{number}"))) + ArchiveAt(location);

        Assert.Contains(reason, Assert.Throws<SettingsException>(() => NodeSettings.Read(HoconFile.Parse(settings), new("n1"))).Message);
    }

    private static string ArchiveAt(string location) => $"actorcluster.archive {{ location = {HoconWriter.Quote(location)}, {Setting} }}";

    private Task<SpaceCluster> StartFirstAsync()
    {
        Directory.CreateDirectory(Location);
        return StartWithShopAsync(settings: Setting);
    }

    private async Task<SpaceCluster> StartNextAsync(string settings = "")
    {
        var next = await StartAsync(settings: $"actorcluster.archive {{ {Setting}\n{settings} }}");
        await Eventually.HoldsAsync("the node is ready", async () => await next.Nodes[0].Node.Readiness.ProblemAsync(default) is null);
        return next;
    }
}
