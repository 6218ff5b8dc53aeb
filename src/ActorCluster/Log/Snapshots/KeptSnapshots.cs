using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>Loads a member's snapshots, knows which of them are whole, and deletes the files that are no longer needed.</summary>
internal sealed class KeptSnapshots(ISnapshotFolder folder, EventFiles events, SnapshotDisk disk, ILoggingAdapter log)
{
    private readonly SnapshotFiles _files = new(folder);
    private readonly List<SnapshotId> _whole = [];
    private readonly HashSet<SnapshotId> _unconfirmed = [];

    public HeldFiles Held(bool isSuspect) => new(folder, _unconfirmed) { IsSuspect = isSuspect };

    public SnapshotMessage.Loaded LoadNewest(SnapshotId? olderThan, bool allowsLostEvents)
    {
        if (olderThan is { } refused)
        {
            _unconfirmed.Add(refused);
        }

        IReadOnlyList<SnapshotId> ids = [];
        const string Unlisted = "the snapshots cannot be listed";
        Exception? readFailure = disk.Try(Unlisted, () => ids = _files.List()) ? null : new IOException(Unlisted);
        foreach (var id in ids.Where(id => olderThan is not { } bound || id.Last.Index < bound.Last.Index))
        {
            try
            {
                var (info, state) = Read(id, allowsLostEvents);
                _whole.Insert(0, id);
                events.UseOnly(state.EventArchive.Files.Cast<EventFile>());
                return new SnapshotMessage.Loaded(info, state) { ReadFailure = readFailure };
            }
            catch (Exception cause) when (SnapshotDisk.IsFailure(cause) || cause is FormatException)
            {
                log.Warning("{0} is passed over: {1}", _files.PathOf(id), cause.Message);
                readFailure ??= cause is FormatException or FileNotFoundException or DamagedFileException ? null : cause;
            }
        }

        return new SnapshotMessage.Loaded(null, null) { ReadFailure = readFailure };
    }

    public SnapshotMessage Load(SnapshotInfo info)
    {
        try
        {
            var (found, state) = Read(info.Id);
            events.UseOnly(state.EventArchive.Files.Cast<EventFile>());
            return new SnapshotMessage.Loaded(found, state);
        }
        catch (Exception cause) when (SnapshotDisk.IsFailure(cause) || cause is FormatException)
        {
            return new SnapshotMessage.NotLoaded(info, cause);
        }
    }

    public Dictionary<EventChunk, ChunkPlace> FileEvents(SnapshotMessage.FileEvents filing)
    {
        Dictionary<EventChunk, ChunkPlace> places = [];
        disk.Try("events cannot stay in their segments, and are copied", () => events.Segments.Link(filing.Chunks, filing.Entries, places));
        disk.Try("events cannot be moved to a new file", () => events.Write(filing.Chunks, places));
        return places;
    }

    public void AddWhole(SnapshotId id)
    {
        _unconfirmed.Remove(id);
        _whole.Remove(id);
        _whole.Add(id);
        _whole.Sort((a, b) => a.Last.Index.CompareTo(b.Last.Index));
    }

    public void Prune(SnapshotId held) =>
        disk.Try("snapshots that are not needed any more could not be deleted", () => _files.Prune(_whole, held));

    public void PruneEvents(IEnumerable<EventFile> receiving) =>
        disk.Try("files of removed events could not be deleted", () => events.Prune(receiving));

    private (SnapshotInfo Info, ReplicatedState State) Read(SnapshotId id, bool allowsLostEvents = false) =>
        new SnapshotFiles(folder) { Progress = LogProgress, ChecksEventFiles = !allowsLostEvents }.Load(id, Unload);

    private void LogProgress(long read, long size) =>
        log.Info("Loading a snapshot into the store: {0} of {1} MiB", read >> 20, size >> 20);

    private void Unload(EventArchive archive) => archive.Moved(FileEvents(new(archive.InMemory())));
}
