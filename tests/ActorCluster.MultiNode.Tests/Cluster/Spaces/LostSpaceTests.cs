using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Of five nodes, two are stopped. The space "lost" has no majority without them, and the space "well" has one.</summary>
[Long]
public sealed class LostSpaceTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 5, Settings = "actorcluster.requests.timeout = 8s" };
    private ServedNode[] _stopped = [];
    private ServedNode _survivor = null!;

    private IActorCluster Lost => _cluster.Client.InSpace("lost");

    private string Gone => string.Join(',', _stopped.Select(node => node.Node.Name.Name));

    private string Backup => Path.Combine(_survivor.Folder, "all.backup");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        var lost = await _cluster.Client.Spaces.CreateAsync("lost");
        var well = await _cluster.Client.Spaces.CreateAsync("well");
        _survivor = _cluster.Nodes.Single(node => lost.Nodes.Intersect(well.Nodes).Contains(node.Node.Name.Name));
        _stopped = [.. _cluster.Nodes.Where(node => !well.Nodes.Contains(node.Node.Name.Name))];
        await RunAsync(0, "kv", "put", "k", "before", "--space", "lost");
        await RunAsync(0, "kv", "put", "k", "well", "--space", "well");
        await RunAsync(0, "snapshot", "save", Backup);
        await Task.WhenAll(_stopped.Select(node => node.StopAsync()));
        await _cluster.WhenAsync("lost", SpaceState.Unavailable);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Backups_save_the_other_spaces_and_keep_the_last_copy_of_the_lost_one()
    {
        Assert.Contains("lacks space 'lost': it has no majority", (await RunAsync(1, "snapshot", "save", Backup)).Error);
        Assert.Equal(["default", "well"], RestoreSource.Open(Backup, mayLackChecksum: false).Spaces.Names);
        var partial = await Assert.ThrowsAsync<PartialBackupException>(() => _cluster.Client.Backups.SaveAsync(Stream.Null));
        Assert.Equal(["lost"], partial.MissingSpaces);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("hasleader", "true");
        using var ofEtcd = await http.PostAsync($"http://{_survivor.Http}/v3/maintenance/snapshot", new StringContent("{}"));
        Assert.Matches("\"error\".*lacks space", await ofEtcd.Content.ReadAsStringAsync());

        var folder = Path.Combine(_survivor.Folder, "backups");
        var saved = _survivor.Node.Replica;
        var scheduled = new ScheduledBackups(saved, saved.Group, saved.SideData, new(folder, TimeSpan.FromHours(1), 1));
        await scheduled.SaveIfDueAsync();
        Assert.EndsWith("spaces: lost", scheduled.Warnings(withCauses: true).Single());
        var manifest = Directory.GetFiles(folder, "*.manifest", SearchOption.AllDirectories).Single();
        Assert.Contains("earlier backup", (await RunAsync(2, "space", "restore", "--resume", "lost", manifest, "--replace")).Error);

        await using var restored = new ServedNode("m", ServedNode.Member("m"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", manifest, "--data", restored.Folder);
        await restored.StartAsync();
        using var client = new ActorClusterClient(restored.Client, ServedNode.Patience);
        Assert.Equal("well", $"{(await client.InSpace("well").Keys.GetAsync("k"))?.Value}");
        var earlier = Directory.GetFiles(_survivor.Folder, "all.backup.*Z").Single();
        await MemberCommands.ToolAsync(0, "space", "restore", "--resume", "lost", earlier, "--replace", "-e", restored.Client);
        Assert.Equal("before", $"{(await client.InSpace("lost").Keys.GetAsync("k"))?.Value}");
    }

    [Fact]
    public async Task It_is_rebuilt_from_its_survivor_and_its_old_majority_never_serves_again()
    {
        var failures = await Task.WhenAll(
            RunAsync(1, "kv", "get", "k", "--space", "lost"), RunAsync(1, "kv", "put", "other", "v", "--space", "lost"));
        Assert.All(failures, failure => Assert.Contains("space 'lost'", failure.Error));
        Assert.Contains("has a majority", (await RunAsync(1, "space", "rebuild", "well")).Error);
        var expected = await _cluster.Client.Spaces.RebuildAsync("lost", dryRun: true);
        Assert.Equal(_stopped.Select(node => node.Node.Name.Name), expected.LostNodes);
        Assert.Equal(SpaceState.Unavailable, (await _cluster.FindAsync("lost")).State);
        Assert.EndsWith($"--gone {Gone}", expected.Warnings[^1]);

        var rebuilt = await RunAsync(0, "space", "rebuild", "lost", "--gone", Gone);

        Assert.Contains($"reached only {string.Join(", ", expected.LostNodes)} is lost", rebuilt.Output);
        await Lost.CommitAsync(new AtomicCommit().IfValue("k", "before").Put("k", "after"));
        ServedNode[] others = [.. _cluster.Nodes.Except(_stopped)];
        await Task.WhenAll(others.Select(node => node.StopAsync()));
        await Task.WhenAll(_stopped.Select(node => node.StartAsync()));
        await Eventually.HoldsAsync("each write fails, and names the cause once the node has read its plan", async () =>
            (await MemberCommands.ToolAsync(1, "kv", "put", "k", "stale", "--space", "lost", "-e", _stopped[0].Client))
                .Error.Contains("whether the space was rebuilt"));

        await Task.WhenAll(others.Select(node => node.StartAsync()));
        foreach (var node in _cluster.Nodes)
        {
            using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
            Assert.Equal("after", $"{(await client.InSpace("lost").Keys.GetAsync("k"))?.Value}");
        }
    }

    [Fact]
    public async Task A_script_deletes_it_and_is_warned_of_the_silent_nodes()
    {
        Assert.Contains("did not confirm the deletion", (await RunAsync(0, "space", "delete", "lost")).Error);
        Assert.DoesNotContain(await _cluster.Client.Spaces.ListAsync(), space => space.Name == "lost");
    }

    [Fact]
    public async Task It_is_replaced_only_if_all_silent_nodes_are_stated_to_be_gone()
    {
        string[] command = ["space", "restore", "--resume", "lost", Backup, "--replace"];

        Assert.Contains($"--gone {Gone}", (await RunAsync(1, command)).Error);
        Assert.Contains("is unchanged", (await RunAsync(1, [.. command, "--gone", _stopped[0].Node.Name.Name])).Error);
        Assert.Equal(SpaceState.Unavailable, (await _cluster.FindAsync("lost")).State);

        await RunAsync(0, [.. command, "--gone", Gone]);
        Assert.DoesNotContain(await _cluster.Client.Spaces.ListAsync(), space => space.State == SpaceState.Unavailable);
    }

    private Task<ToolResult> RunAsync(int exitCode, params string[] arguments) =>
        MemberCommands.ToolAsync(exitCode, [.. arguments, "-e", _survivor.Client]);
}
