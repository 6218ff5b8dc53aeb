using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots;
using ActorCluster.Store;

namespace ActorCluster.Backups;

/// <summary>Turns a backup into a founder's snapshot. Its rows go straight into a store, and its events into files.</summary>
internal static class FirstSnapshot
{
    private const long StepBytes = 16 << 20;

    /// <param name="backup">If it is unpacked, the folder must have its event files.</param>
    /// <param name="members">The new cluster's members.</param>
    /// <param name="folder">The founder's folder of snapshots.</param>
    /// <param name="progress">Is told now and then how many bytes are loaded, and the state's size.</param>
    public static void Write(BackupFile backup, Configuration members, ISnapshotFolder folder, Action<long, long> progress)
    {
        var store = folder.OpenStore();
        using var closing = store as IDisposable;
        var loader = new StateLoader(store) { EventFiles = backup.EventFilesIn(folder), Unpack = Decompression.Unpack };
        loader.TakeBlock(backup.Beginning.For(members));
        var loadedBytes = 0L;
        var filedBytes = 0L;
        foreach (var block in backup.Blocks().Skip(1).Where(block => !SideRecord.IsOne(block)))
        {
            loader.TakeBlock(block);
            loadedBytes += block.Length;
            if (loadedBytes - filedBytes >= StepBytes)
            {
                FileEvents(loader.EventArchive, folder);
                filedBytes = loadedBytes;
                progress(loadedBytes, backup.StateBytes);
            }
        }

        FileEvents(loader.EventArchive, folder);
        var state = loader.State ?? throw new FormatException("its state ends too early");
        state.Context.Open<GroupTable>().EndSessions();
        Write(state, folder);
    }

    private static void FileEvents(EventArchive archive, ISnapshotFolder folder)
    {
        Dictionary<EventChunk, ChunkPlace> places = [];
        new EventFiles(folder).Write(archive.InMemory(), places);
        archive.Moved(places);
    }

    private static void Write(ReplicatedState state, ISnapshotFolder folder)
    {
        var store = state.Context.Store as RocksStore;
        EventFile[] events = [.. state.EventArchive.Files.Cast<EventFile>()];
        using var cursor = state.BeginSnapshot(StateFormat.BlockSize, events, isCheckpoint: store is not null);
        state.Commit();
        using var checkpoint = store?.Checkpoint();
        using var part = new SnapshotFiles(folder).Write(new(state.Applied));
        part.Append(EventManifest.Encode([.. events, .. checkpoint is null ? [] : folder.Keep(checkpoint)]));
        while (cursor.Next() is { } block)
        {
            part.Append(block.Span);
        }

        part.Complete(new(state.Applied), state.Configuration);
    }
}
