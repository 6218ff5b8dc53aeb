using System.Security.Cryptography;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Fsm;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

public sealed class SnapshotStoreTests(PluginNode node) : IClassFixture<PluginNode>, IDisposable
{
    private readonly App _app = node.NewApp();

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task The_highest_snapshot_within_all_bounds_is_loaded()
    {
        await SaveFourAsync();
        Assert.Equal(new SnapshotMetadata("a", 4, new DateTime(40)), (await _app.LoadAsync("a"))?.Metadata);
        Assert.Equal(3, (await _app.LoadAsync("a", new(3)))?.Snapshot);
        Assert.Equal(2, (await _app.LoadAsync("a", new(9, new DateTime(29))))?.Snapshot);
        Assert.Equal(1, (await _app.LoadAsync("a", to: 1))?.Snapshot);
        Assert.Null(await _app.LoadAsync("a", new(9, DateTime.MaxValue, 5)));
        Assert.Null(await _app.LoadAsync("a", new(9, DateTime.MaxValue, 0, new DateTime(41))));
        Assert.Null(await _app.LoadAsync("unknown"));
    }

    [Fact]
    public async Task A_deletion_spares_snapshots_that_are_younger_than_it_says()
    {
        await SaveFourAsync();
        Assert.Equal(4, await AfterAsync(new DeleteSnapshot(new SnapshotMetadata("a", 4, new DateTime(39)))));
        Assert.Equal(3, await AfterAsync(new DeleteSnapshot(new SnapshotMetadata("a", 4, DateTime.MinValue))));
        Assert.Equal(2, await AfterAsync(new DeleteSnapshot(new SnapshotMetadata("a", 3, new DateTime(31)))));
        Assert.Equal(2, await AfterAsync(new DeleteSnapshots("a", new(2, new DateTime(19)))));
        Assert.Null(await AfterAsync(new DeleteSnapshot(new SnapshotMetadata("a", 2, new DateTime(20)))));

        async Task<object?> AfterAsync(object delete)
        {
            Assert.True(await _app.Snapshots.Ask(delete, App.Patience) is DeleteSnapshotSuccess or DeleteSnapshotsSuccess);
            return (await _app.LoadAsync("a"))?.Snapshot;
        }
    }

    [Fact]
    public async Task The_last_of_many_saves_at_one_sequence_number_wins()
    {
        var replies = await Task.WhenAll(Enumerable.Range(1, 30).Select(i => _app.SaveAsync("a", 0, i)));
        Assert.All(replies, reply => Assert.IsType<SaveSnapshotSuccess>(reply));
        Assert.Equal(30, (await _app.LoadAsync("a"))?.Snapshot);
    }

    [Fact]
    public async Task States_with_serializers_of_their_own_come_back()
    {
        object[] states =
        [
            new Letter(_app.TestActor),
            new AtLeastOnceDeliverySnapshot(5, [new UnconfirmedDelivery(4, _app.TestActor.Path, 9)]),
            new PersistentFSM.PersistentFSMSnapshot<string>("open", "cart", TimeSpan.FromMinutes(1)),
            Array.Empty<byte>(),
        ];
        foreach (var state in states)
        {
            await _app.SaveAsync("a", 1, state);
            Assert.Equal(state, (await _app.LoadAsync("a"))?.Snapshot);
        }
    }

    [Fact]
    public async Task A_snapshot_larger_than_a_command_outlasts_failed_saves_of_its_sequence_number()
    {
        var state = RandomNumberGenerator.GetBytes(5 << 20);
        await _app.SaveAsync("a", 1, state);
        Assert.Contains("max-bytes-per-id", Assert.IsType<SaveSnapshotFailure>(await _app.SaveAsync("a", 1, state, 2000)).Cause.Message);
        Assert.IsType<SaveSnapshotFailure>(await _app.SaveAsync("a", 1, new Letter(null), 3000));
        var loaded = Assert.IsType<byte[]>((await _app.LoadAsync("a"))?.Snapshot);
        Assert.True(state.SequenceEqual(loaded));
        Assert.IsType<SaveSnapshotSuccess>(await _app.SaveAsync("a", 2, new byte[2 << 20]));
    }

    private Task SaveFourAsync() => Task.WhenAll(new[] { 2, 4, 1, 3 }.Select(i => _app.SaveAsync("a", i, i, ticks: i * 10)));
}
