using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class ScheduledSpaceTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 1 };

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Long]
    public async Task A_second_backup_shares_the_events_of_a_space_and_restores_them()
    {
        var node = _cluster.Nodes[0];
        var root = node.Node.Replica;
        var folder = Path.Combine(node.Folder, "backups");
        var backups = new ScheduledBackups(root, root.Group, root.SideData, new(folder, TimeSpan.Zero, Keep: 1));
        await _cluster.Client.Spaces.CreateAsync("a");

        var first = await PublishAndSaveAsync();
        var second = await PublishAndSaveAsync();

        Assert.NotEmpty(first);
        Assert.ProperSuperset(first, second);
        Assert.Equal(0, (await node.RunAsync("space", "restore", "b", Manifest(), "--from-space", "a")).ExitCode);
        Assert.Equal(4, await _cluster.Client.InSpace("b").Topics.ReadAsync("t").CountAsync());

        string Manifest() => Directory.GetFiles(Path.Combine(folder, "n1"), "*.manifest").Single();

        // The large event needs two messages of the relay.
        async Task<HashSet<string>> PublishAndSaveAsync()
        {
            await _cluster.Client.InSpace("a").Topics.PublishAsync("t", NewEvent.Of("type", "key", new string('x', 1_100_000)));
            await _cluster.Client.InSpace("a").Topics.PublishAsync("t", NewEvent.Of("type", "key", 1));
            await _cluster.Client.Keys.PutAsync("k", "gives the manifest another name");
            await backups.SaveIfDueAsync();
            return [.. BackupManifest.Read(Manifest())!.Spaces.Single().Base.Events.Select(chunk => chunk.Name)];
        }
    }
}
