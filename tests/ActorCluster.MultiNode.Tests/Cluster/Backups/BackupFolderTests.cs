using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class BackupFolderTests : IDisposable
{
    private static readonly Table Rows = new(254);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ReplicatedState _state = new();
    private readonly Random _random = new(1);
    private int _hour;

    private string[] Chunks => Directory.GetFiles(Path.Combine(_folder, "chunks"));

    private string[] Manifests => [.. Directory.GetFiles(_folder, "*.manifest").Order()];

    [Fact]
    public async Task The_last_backup_of_a_missing_space_stays_until_the_space_is_saved_again()
    {
        await SaveAsync();
        await SaveAsync(1, "a");
        var lastCopies = Manifests;
        for (var i = 0; i < 3; i++)
        {
            await SaveAsync(1, "a", "b");
        }

        Assert.Equal(lastCopies, Manifests[..^2]);
        await SaveAsync();
        Assert.Equal(2, Manifests.Length);
    }

    [Fact]
    public async Task An_insertion_at_the_front_writes_only_the_chunks_around_it()
    {
        Put(from: 10, count: 4000);
        await SaveAsync();
        var before = Chunks.Length;

        Put(from: 0, count: 3);
        await SaveAsync();

        Assert.InRange(before, 10, 60);
        Assert.InRange(Chunks.Length - before, 1, 3);
        AssertRestores(Manifests[^1]);
    }

    [Fact]
    public async Task Retention_frees_chunks_but_spares_the_backups_of_a_longer_log()
    {
        foreach (var index in new[] { 900, 1, 2, 3, 4 })
        {
            Put(from: 0, count: 1);
            await SaveAsync(index);
        }

        Assert.Equal(["900", "3", "4"], Manifests.Select(file => Path.GetFileNameWithoutExtension(file).Split('-')[1]));
        Assert.Equal(3, Chunks.Length);
        AssertRestores(Manifests[^1]);
    }

    [Fact]
    public async Task A_damaged_chunk_is_named_and_the_next_backup_does_not_share_it()
    {
        await SaveAsync();
        await File.AppendAllTextAsync(Chunks[0], "x");
        var failure = Assert.Throws<FormatException>(() => AssertRestores(Manifests[0]));
        Assert.Contains($"{Path.GetFileName(Chunks[0])} is damaged", failure.Message);

        await SaveAsync();

        AssertRestores(Manifests[1]);
    }

    [Fact]
    public async Task A_failed_backup_leaves_only_the_earlier_one()
    {
        await SaveAsync();

        await Assert.ThrowsAsync<IOException>(() => new BackupFolder(_folder).SaveAsync(DateTimeOffset.UtcNow, 1, async draft =>
        {
            Put(from: 0, count: 2000);
            await BackupWriter.WriteAsync(_state, (await draft.BeginAsync(1)).WriteAsync);
            throw new IOException("the disk is full");
        }, default));

        Assert.Single(Chunks);
        Assert.Equal(1, RestoreSource.Open(Assert.Single(Manifests), mayLackChecksum: false).Revision);
    }

    [Fact]
    public async Task Another_cluster_with_the_same_settings_gets_a_folder_of_its_own()
    {
        await SaveAsync(index: 5);

        Assert.True((await BackupFolder.ClaimAsync(_folder, clusterId: 2, new(4), default)).IsEmpty);
        Assert.False((await BackupFolder.ClaimAsync(_folder, clusterId: 1, new(5), default)).IsEmpty);
        Assert.True((await BackupFolder.ClaimAsync(_folder, clusterId: 2, new(99), default)).IsEmpty);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void Put(int from, int count)
    {
        var value = new byte[1000];
        foreach (var key in Enumerable.Range(from, count))
        {
            _random.NextBytes(value);
            _state.Context.Store.Put(Rows, new StoreKey().Number(key), value);
        }
    }

    private Task SaveAsync(long index = 1, params string[] missing) => new BackupFolder(_folder).SaveAsync(
        DateTimeOffset.UnixEpoch.AddHours(++_hour), keep: 2, async draft =>
        {
            var writer = await draft.BeginAsync(group: 1);
            await BackupWriter.WriteAsync(_state, writer.WriteAsync, detach: writer.AddAsync);
            return new(await writer.CompleteAsync(), new(index), missing);
        }, default);

    private void AssertRestores(string manifest) => Assert.Equal(
        BackupWriter.BlocksOf(_state),
        RestoreSource.Open(manifest, mayLackChecksum: false).Blocks,
        (written, read) => written.Span.SequenceEqual(read.Span));
}
