using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using ActorCluster.Store;

namespace ActorCluster.Snapshots.Rows;

/// <summary>
/// Builds the store of a received snapshot from this member's last checkpoint, whose files it shares. New events scatter over the indexes
/// of streams and message IDs, and would change every range. So the member first indexes them itself. That is only a forecast: the hashes
/// decide.
/// </summary>
internal sealed class StoreUpdate(ISnapshotFolder folder, SnapshotId own, long offeredBytes) : IDisposable
{
    private RocksStore? _store;
    private IStoreSnapshot? _before;
    private RowReceiver? _rows;

    /// <inheritdoc cref="RowReceiver.Offset"/>
    public long Offset => _rows?.Offset ?? 0;

    public bool IsComplete => _rows is { IsComplete: true };

    /// <summary>Returns null if this member has less than half as much as the sender's files would bring.</summary>
    public static StoreUpdate? Find(ISnapshotFolder folder, HeldFiles held, long offeredBytes) =>
        !folder.LoadsToHeap && held.NewestCheckpoint() is var (id, bytes) && bytes > offeredBytes / 2
            ? new(folder, id, offeredBytes)
            : null;

    /// <param name="bytes">The window's bytes at <see cref="Offset"/>.</param>
    /// <param name="readTopics">Reads the received snapshot's topics, whose events this member has by now.</param>
    /// <exception cref="IOException">The update has failed, or is not worthwhile.</exception>
    public void Take(ReadOnlySpan<byte> bytes, Func<EventStore> readTopics)
    {
        _rows ??= Begin(readTopics());
        _rows.Take(bytes);
        if (_rows.DifferingBytes > offeredBytes)
        {
            throw new IOException("the differing rows are larger than the store's files");
        }

        if (!_store!.Database.HasRoomFor(0))
        {
            throw new IOException("the disk is too full");
        }
    }

    /// <summary>Puts the updated store's files into the snapshots' folder.</summary>
    public List<EventFile> Keep(LogIndex applied)
    {
        _store!.Commit(applied.Value);
        using var checkpoint = _store.Checkpoint();
        return folder.Keep(checkpoint);
    }

    public void Dispose()
    {
        _before?.Dispose();
        _store?.Dispose();
    }

    private RowReceiver Begin(EventStore offered)
    {
        using var snapshot = new SnapshotFiles(folder).Open(own);
        var files = EventManifest.Read(snapshot, folder) ?? throw new IOException($"{own} ends too early");
        var earlier = TopicReader.Read(StateBlocks.Read(snapshot), files.Events());
        _store = (RocksStore)folder.OpenStore(files.Tables());
        foreach (var topic in offered.AllTopics.Where(topic => topic.Options.IndexByKey))
        {
            topic.Keys.Extend(_store, after: earlier.TopicOf(topic.Name).Keys.IndexedThrough);
        }

        _before = _store.Snapshot();
        List<string> names = [.. offered.AllTopics.Select(topic => topic.Name)];
        return new(_store, () => names.ForEach(name => new MessageIds(_store, name).FollowQueue(_before)));
    }
}
