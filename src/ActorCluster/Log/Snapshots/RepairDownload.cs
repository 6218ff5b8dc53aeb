using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>Stores the snapshots that a repair fetches from a peer. It trusts none of this member's files unchecked.</summary>
internal sealed class RepairDownload(ISnapshotFolder folder, KeptSnapshots kept, SnapshotDisk disk, ILoggingAdapter log)
{
    private SnapshotReceiver? _receiver;
    private HeldFiles? _held;

    public bool IsActive => _receiver is not null;

    /// <inheritdoc cref="SnapshotReceiver.EventFiles"/>
    public IReadOnlyList<EventFile> Files => _receiver?.EventFiles ?? [];

    /// <returns>The reply that <see cref="SnapshotMessage.Fetched"/> describes.</returns>
    public object Take(SnapshotMessage.Fetched fetched)
    {
        var info = fetched.Chunk.Snapshot;
        var isStored = false;
        disk.Try($"{info} cannot be stored", () => isStored = TryStore(fetched));
        if (!isStored)
        {
            return new SnapshotMessage.NotLoaded(info, new IOException("it did not arrive whole"));
        }

        if (_receiver!.Length < info.Size)
        {
            return _receiver.Length;
        }

        return fetched.IsFinal ? kept.Load(info) : new SnapshotMessage.Loaded(null, null);
    }

    public void End()
    {
        disk.Try("a part of a snapshot could not be deleted", () => _receiver?.Dispose());
        _receiver = null;
        _held = null;
    }

    private bool TryStore(SnapshotMessage.Fetched fetched)
    {
        var (info, offset, bytes) = fetched.Chunk;
        if (offset == 0)
        {
            _receiver?.Dispose();
            _held ??= kept.Held(isSuspect: true);
            _receiver = new(folder, info, _held, "fetched") { OnPlanned = (_, needed) => disk.RequireRoom(needed), Log = log };
        }

        _receiver!.Take(offset, bytes.Span);
        return !fetched.IsFinal || _receiver.Length < info.Size || _receiver.Complete() is not null;
    }
}
