using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Store;
using ActorCluster.Upkeep;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Storage;

/// <summary>Windows cannot delete the folder of a stopped node while its store is open.</summary>
public sealed class StoreClosingTests
{
    [Fact]
    public Task A_stop_during_a_snapshot_closes_the_store() => AssertClosedAfterAsync(async node =>
    {
        var log = node.Replica.Log;
        var files = (IInternalActorRef)await log.Actors.Snapshots.ResolveOne(LocalCluster.Patience);
        files.Suspend();
        node.Replica.Maintenance.RequestSnapshot(log.View.Machine.Applied.Index);
        await Eventually.HoldsAsync("the snapshot has begun", () => log.View.SnapshotInProgress > 0);
    });

    [Fact]
    public async Task A_stop_during_a_backup_closes_the_store_and_does_not_look_like_the_end_of_the_backup()
    {
        var copy = new StateCopy();

        await AssertClosedAfterAsync(node => node.ReadAsync(copy, Consistency.Local, CancellationToken.None));

        Assert.Throws<ObjectDisposedException>(() => copy.Begin(new ReplicatedState()).Run());
    }

    [Fact]
    public async Task A_stop_waits_for_a_read_that_is_still_running()
    {
        var stores = StoreFolder.TemporaryIn(Path.GetTempPath(), Assert.Fail)!;
        var store = stores.Open();
        var read = store.Snapshot();
        var stopping = Task.Run(() =>
        {
            stores.Dispose();
            return store.Database.IsClosed;
        });

        await Eventually.HoldsAsync("the stop has begun", () => store.Database.IsClosing);
        read.Dispose();

        Assert.True(await stopping);
    }

    private static async Task AssertClosedAfterAsync(Func<ClusterNode, Task> begin)
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        var node = cluster.Nodes[0];
        for (var i = 0; i < 4; i++)
        {
            (await node.Topics.PublishAsync("t", [new NewEvent("", "", new byte[500_000])])).EnsureSuccess();
        }

        var database = await node.Replica.InspectAsync(state => ((RocksStore)state.Store).Database);
        await begin(node);

        await node.DiscardAsync();

        Assert.True(database.IsClosed);
    }
}
