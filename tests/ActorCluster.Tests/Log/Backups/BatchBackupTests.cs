using ActorCluster.Backups;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using ActorCluster.Snapshots;
using ActorCluster.Tests.Snapshots;
using Xunit;

namespace ActorCluster.Tests.Backups;

public sealed class BatchBackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly EventHistory _history = new(new(7));
    private readonly FilingMember _member;

    public BatchBackupTests() => _member = new(_history.Log);

    private string Restored => Path.Combine(_folder, BackupFile.RestoreName);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Compressed_batches_keep_their_size_in_a_backup_and_after_its_restore(bool isUnpacked)
    {
        _history.ProduceCompressed("plain", 3000);
        _member.Snapshot();
        var storedBytes = _member.State.EventArchive.UsedBytes;

        var backup = await SaveAsync();
        var state = Found(isUnpacked ? await RestoreFolder.WriteAsync(_folder, backup.Blocks()) : backup, "n1");

        Assert.InRange(backup.Bytes, storedBytes, storedBytes * 1.1);
        Assert.Equal(storedBytes, state.EventArchive.UsedBytes);
    }

    [Fact]
    public async Task The_first_member_in_a_data_directory_links_the_restored_events_and_the_next_one_copies_them()
    {
        Fill();
        var backup = await SaveAsync();
        var restored = await RestoreFolder.WriteAsync(_folder, backup.Blocks());
        Assert.Equal((backup.Checksum, backup.Bytes), (restored.OriginalChecksum, restored.OriginalBytes));
        Assert.Contains("use the original", Assert.Throws<FormatException>(() => RestoreSource.Open(Restored, false)).Message);
        var first = Found(restored, "n1");
        var second = Found(restored, "n2");

        await File.WriteAllTextAsync(Directory.GetFiles(RestoreFolder.EventsBeside(Restored), "*.events").Single(), "damaged");

        Assert.ThrowsAny<IOException>(() => FilingMember.EventsOf(first));
        Assert.Equal(FilingMember.EventsOf(_member.State), FilingMember.EventsOf(second));
        Assert.Contains("is damaged", Assert.Throws<IOException>(() => Found(restored, "n3")).Message);
    }

    [Fact]
    public async Task A_restored_file_is_deleted_once_the_member_that_linked_it_has_dropped_it()
    {
        Fill();
        var state = Found(await RestoreFolder.WriteAsync(_folder, BackupWriter.BlocksOf(_member.State)), "n1");
        RestoreFolder.DeleteDroppedEvents(Restored);
        Assert.NotEmpty(Directory.GetFiles(RestoreFolder.EventsBeside(Restored)));

        File.Delete(Path.Combine(_folder, "n1", ((EventFile)state.EventArchive.Files.Single()).Name));
        RestoreFolder.DeleteDroppedEvents(Restored);

        Assert.Empty(Directory.GetFiles(RestoreFolder.EventsBeside(Restored)));
    }

    [Fact]
    public async Task An_interrupted_restore_leaves_nothing_behind()
    {
        Fill();
        using var stop = new CancellationTokenSource();
        var blocks = BackupWriter.BlocksOf(_member.State);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RestoreFolder.WriteAsync(_folder, blocks, StopAtEvents, stop.Token));

        Assert.Empty(Directory.GetFileSystemEntries(_folder));

        void StopAtEvents(long doneBytes)
        {
            if (Directory.Exists(RestoreFolder.EventsBeside(Restored)))
            {
                stop.Cancel();
            }
        }
    }

    [Fact]
    public async Task The_events_of_a_space_are_unpacked_too_also_after_a_space_that_was_cut_short()
    {
        _history.Add(new AgreeOnFormat(LogFormat.Archives));
        Fill();
        await SaveAsync();
        var pieces = (await File.ReadAllBytesAsync(Path.Combine(_folder, "saved"))).Chunk(10_000).ToList();
        SideRecord[] side =
        [
            .. pieces.Take(pieces.Count / 2).Select(piece => new SideRecord(SideKind.Space, "lost", 1, piece)),
            new MissingSpace("lost", "its node has died").ToRecord(1),
            .. pieces.Select(piece => new SideRecord(SideKind.Space, "whole", 2, piece)),
        ];

        var restored = await RestoreFolder.WriteAsync(_folder, BackupWriter.BlocksOf(new()).Concat(side.Select(each => each.Encode())));

        var extracted = Path.Combine(_folder, "extracted");
        await SpaceExtract.WriteAsync(RestoreSource.Of(restored), "whole", bytes => File.AppendAllBytesAsync(extracted, bytes));
        Found(new(extracted), "n1");
        Assert.NotEmpty(new BackupFile(extracted).EventFilesIn(_member.Folder));
        Assert.Equal(["default", "whole"], RestoreSource.Of(restored).Spaces.Names);
    }

    [Fact]
    public async Task A_state_without_its_batches_loads_with_those_that_another_member_has_stored_under_the_same_ids()
    {
        _history.Add(new AgreeOnFormat(LogFormat.Archives));
        Dictionary<BatchId, ReadOnlyMemory<byte>> stored = [];
        var other = new FilingMember(_history.Log);
        Fill();
        other.Snapshot();
        var earlier = BatchBlocks.Detached(await DetachAsync(other.State)).ToList();
        Assert.Equal(stored.Keys, earlier);
        _history.Add(new EraseStream("streams", "k1"));
        _member.Snapshot();

        var blocks = await DetachAsync(_member.State);

        Assert.NotEmpty(BatchBlocks.Detached(blocks).Intersect(earlier));
        var loader = new StateLoader { Unpack = Decompression.Unpack, ReadBatch = id => stored[id] };
        blocks.ForEach(loader.TakeBlock);
        Assert.Equal(FilingMember.EventsOf(_member.State), FilingMember.EventsOf(loader.State!));
        Found(await RestoreFolder.WriteAsync(_folder, BatchBlocks.Attach(blocks, id => stored[id])), "n1");

        async Task<List<ReadOnlyMemory<byte>>> DetachAsync(ReplicatedState state)
        {
            List<ReadOnlyMemory<byte>> pieces = [];
            await BackupWriter.WriteAsync(
                state, async piece => pieces.Add(piece), detach: batch => Task.FromResult(stored.TryAdd(batch.Id, batch.Read())));
            return pieces[..^2];
        }
    }

    [Fact]
    public async Task A_backup_holds_the_events_of_streams_once()
    {
        _history.Add(new AgreeOnFormat(LogFormat.Archives));
        _history.Append(2000);
        _history.Log.Add(new(1_000_000, [new MaintainTopic("streams")]));
        _member.Snapshot();

        Assert.InRange((await SaveAsync()).Bytes, 1_000_000, _member.State.EventArchive.UsedBytes * 1.1);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("file")]
    [InlineData("accepted")]
    public async Task A_restored_index_has_all_its_rows_and_also_the_last_copies_of_lost_events(string lost)
    {
        _history.Add(new AgreeOnFormat(LogFormat.Archives));
        _history.Append(3, bytes: 2000);
        _history.Append(20);
        Fill();
        _history.Add(lost == "accepted" ? new AcceptLoss("streams", 2, 20) : new MaintainTopic("streams"));
        _member.Apply();
        if (lost == "file")
        {
            _member.State.EventArchive.Losses.IsOnlyCopy = true;
            var first = _member.State.Context.Get<EventStore>().TopicOf("streams").Log.Chunks[0];
            _member.Folder.Create(((EventFile)first.Place!.Value.File).Name).Dispose();
        }

        var loader = new StateLoader { Unpack = Decompression.Unpack };
        (await SaveAsync()).Blocks().ToList().ForEach(loader.TakeBlock);

        Assert.Equal(StoringMember.RowsOf(_member.State, Table.FirstPortable), StoringMember.RowsOf(loader.State!, Table.FirstPortable));
    }

    /// <summary>Leaves events in files and in memory, and edits that no file has yet.</summary>
    private void Fill()
    {
        for (var step = 0; step < 150; step++)
        {
            _history.Step();
            if (step % 60 == 59)
            {
                _member.Snapshot();
            }
        }

        _member.Apply();
    }

    private async Task<BackupFile> SaveAsync()
    {
        var path = Path.Combine(_folder, "saved");
        await BackupWriter.WriteAsync(_member.State, bytes => File.AppendAllBytesAsync(path, bytes));
        return new(path);
    }

    /// <summary>Restores a member, and checks that it has the saved events.</summary>
    private ReplicatedState Found(BackupFile backup, string member)
    {
        var snapshots = new DiskFolder(Path.Combine(_folder, member));
        RestoreFolder.LinkEvents(Restored, backup, snapshots);
        FirstSnapshot.Write(backup, Configuration.None, snapshots, (_, _) => { });
        var state = new SnapshotFiles(snapshots).Load(new(backup.Beginning.Applied)).State;
        Assert.Equal(FilingMember.EventsOf(_member.State), FilingMember.EventsOf(state));
        Assert.Equal(StoringMember.RowsOf(_member.State, Table.FirstPortable), StoringMember.RowsOf(state, Table.FirstPortable));
        state.DropCaches();
        return state;
    }
}
