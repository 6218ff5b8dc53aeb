using System.Security.Cryptography;
using ActorCluster.AkkaPlugins;
using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Akka.Persistence.Journal;
using Akka.Streams.Dsl;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

/// <summary>Three nodes that write snapshots early and keep little of their logs.</summary>
public sealed class PluginClusterTests : IAsyncLifetime
{
    private const string Small = "actorcluster { snapshot.bytes = 1MiB, raft.compaction.tail-entries = 2, raft.hold.max-bytes = 0 }";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private ServedNode[] _nodes = [];

    /// <summary>The leader comes first.</summary>
    private string Endpoints => $"akka.actorcluster.endpoints = \"{string.Join(',', _nodes.Select(node => node.Client))}\"\n";

    public async Task InitializeAsync()
    {
        string[] names = ["n1", "n2", "n3"];
        var settings = string.Concat(names.Select(ServedNode.Member)) + Small;
        _nodes = [.. names.Select(name => new ServedNode(name, settings))];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(_nodes.Select(node => node.Node.WhenServing)).WaitAsync(App.Patience);
        _nodes = [.. _nodes.OrderBy(node => node.Node.Replica.View.Member.Leader != node.Node.Name)];
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Writers_a_live_query_and_a_lease_outlast_the_leader()
    {
        using var app = new App($"{Endpoints}{ActorClusterPlugins.Lease}.heartbeat-interval = 20ms");
        Assert.True(await app.Lease("a").Acquire());
        var token = app.Lease("a").FencingToken;
        var seen = app.AllAsync(app.Queries.EventsByTag("t").Take(600));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(id => Task.Run(async () =>
        {
            var diary = app.Diary($"{id}");
            for (var i = 1; i <= 60; i++)
            {
                await (id == 0 && i == 10 ? _nodes[0].Node.System.Terminate() : Task.CompletedTask);
                Assert.IsType<string>(await Diary.WriteAsync(diary, new Tagged(i, ["t"])));
            }
        })));

        Assert.All((await seen).GroupBy(each => each.PersistenceId, each => (int)each.Event), all => Assert.Equal(Range(60), all));
        Assert.Equal(600, (await app.AllAsync(app.Queries.CurrentAllEvents())).Count);
        Assert.Equal((false, token), (await app.Lease("b").Acquire(), app.Lease("a").FencingToken));
    }

    [Fact, Long]
    public async Task A_snapshot_transfer_and_a_backup_hold_everything_and_deletion_frees_the_disk()
    {
        using var app = new App(Endpoints);
        var (leader, behind, state) = (_nodes[0].Node, _nodes[2], RandomNumberGenerator.GetBytes(2 << 20));
        await behind.StopAsync();
        var stopped = leader.Replica.View.Machine.Applied.Index;
        await app.SaveAsync("a", 1, state);
        await app.StoreAsync("a", 1, [.. Range(600).Select(_ => new Tagged(RandomNumberGenerator.GetBytes(10_000), ["t"]))]);
        await Eventually.HoldsAsync("the events are in files", async () => (await FilesAsync(leader)).Sum(file => file.Length) > 6 << 20);
        await Eventually.HoldsAsync("only a snapshot can bring them", async () =>
            await leader.Replica.Maintenance.SnapshotAsync(dropsTail: true) && leader.Replica.View.Member.Base > stopped.Next);
        await behind.StartAsync();
        await HoldsAllAsync(behind.Node);

        await using (var backup = File.Create(Path.Combine(_folder, BackupFile.RestoreName)))
        {
            await BackupWriter.WriteAsync(behind.Node.Replica, bytes => backup.WriteAsync(bytes).AsTask());
        }

        var config = HoconFile.Parse($"{ServedNode.Member("r")}actorcluster.data-directory = {ConfigFile.Quote(_folder)}");
        var restored = ClusterNode.Start(config, new NodeId("r"));
        try
        {
            await HoldsAllAsync(restored);
        }
        finally
        {
            await restored.System.Terminate();
            await restored.WhenTerminated;
        }

        await app.DeleteAsync("a", 599);
        await Eventually.HoldsAsync("the files are freed", async () => (await FilesAsync(leader)).Sum(file => file.Length) < 5 << 20);

        async Task HoldsAllAsync(ClusterNode node)
        {
            using var local = new App("", app.Store, node);
            Assert.Equal(Range(600), await local.AllAsync(local.Queries.CurrentEventsByTag("t").Select(each => (int)each.SequenceNr)));
            Assert.Equal(600, (await local.ReplayAsync("a", max: 0)).Highest);
            Assert.Equal(SHA256.HashData(state), SHA256.HashData((byte[])(await local.LoadAsync("a"))!.Snapshot));
        }
    }

    private static IEnumerable<int> Range(int count) => Enumerable.Range(1, count);

    /// <summary>The tables after a new snapshot.</summary>
    private static async Task<IEnumerable<FileInfo>> FilesAsync(ClusterNode node)
    {
        await node.Replica.Maintenance.SnapshotAsync();
        return new DirectoryInfo(DataDirectory.SnapshotsFolder(node.Settings)).GetFiles("*.table").Where(file => file.Exists);
    }
}
