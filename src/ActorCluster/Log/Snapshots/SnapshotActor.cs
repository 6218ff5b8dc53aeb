using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>
/// /user/raft/snapshots: writes and reads the snapshots of this member, on a dispatcher whose threads may block. A snapshot that cannot be written is given up and its part deleted; the
/// next one is tried in its own time.
/// </summary>
internal sealed class SnapshotActor(ISnapshotFolder folder, Func<long>? freeBytes, Func<LogIndex>? logBase) : UntypedActor
{
    /// <summary>A transfer leaves this much of the disk to the journal and the other spaces.</summary>
    private const long SpareBytes = 4 << 20;

    private readonly SnapshotFiles _files = new(folder);
    private readonly EventFiles _events = new(folder);
    private readonly List<SnapshotId> _whole = [];
    private readonly HashSet<SnapshotId> _unconfirmed = [];
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private (SnapshotId Id, Configuration At, long EventBytes, SnapshotPart Part)? _writing;
    private (SnapshotInfo Info, SnapshotReceiver Part)? _receiving;
    private SnapshotReceiver? _fetching;
    private HeldFiles? _held;
    private HeldFiles? _heldInRepair;
    private string? _shortage;

    public static Props Props(ISnapshotFolder folder, Func<long>? freeBytes = null, Func<LogIndex>? logBase = null) =>
        Akka.Actor.Props.Create(() => new SnapshotActor(folder, freeBytes, logBase)).WithDispatcher(BlockingThreads.Dispatcher);

    protected override void PreStart() => Try("parts of snapshots could not be deleted", _files.ForgetParts);

    protected override void PostStop() => Try("a part of a snapshot could not be deleted", () =>
    {
        _writing?.Part.Dispose();
        Try("received batches could not be kept", () => _receiving?.Part.Flush());
        _receiving?.Part.Dispose();
        _fetching?.Dispose();
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SnapshotMessage.LoadNewest newest:
                Sender.Tell(LoadNewest(newest.OlderThan, newest.AllowsLostEvents));
                break;
            case SnapshotMessage.Load load:
                Sender.Tell(Load(load.Info));
                break;
            case SnapshotMessage.FileEvents filing:
                Sender.Tell(new SnapshotMessage.EventsFiled(FileEvents(filing)));
                break;
            case SnapshotMessage.Begin begin:
                Begin(begin);
                break;
            case SnapshotMessage.Block block:
                Write(block);
                break;
            case SnapshotMessage.End:
                End();
                break;
            case SnapshotMessage.GiveUp(var checkpoint):
                Try("a checkpoint could not be released", () => checkpoint?.Dispose());
                GiveUp();
                Sender.Tell(new SnapshotMessage.Ended(false) { IsUnwanted = true });
                break;
            case SnapshotMessage.Store store:
                Store(store.Chunk);
                Sender.Tell(ReplyTo(store));
                break;
            case SnapshotMessage.Fetched fetched:
                Sender.Tell(Take(fetched));
                break;
            case SnapshotMessage.FetchEnded:
                Try("a part of a snapshot could not be deleted", () => _fetching?.Dispose());
                _fetching = null;
                _heldInRepair = null;
                break;
            case SnapshotMessage.Prune(var held):
                if (_receiving?.Info.Id.Last.Index <= held.Last.Index)
                {
                    // A new leader has caught this member up from its log.
                    GiveUpReceiving();
                }

                Try("snapshots that are not needed any more could not be deleted", () => _files.Prune(_whole, held));
                if (_fetching is null)
                {
                    Try("the lists of a transfer could not be deleted", () => ReceivedBatches.ForgetThrough(folder, held.Last.Index.Value));
                }

                PruneEvents();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private SnapshotMessage.Loaded LoadNewest(SnapshotId? olderThan, bool allowsLostEvents)
    {
        if (olderThan is { } refused)
        {
            _unconfirmed.Add(refused);
        }

        IReadOnlyList<SnapshotId> ids = [];
        const string Unlisted = "the snapshots cannot be listed";
        Exception? readFailure = Try(Unlisted, () => ids = _files.List()) ? null : new IOException(Unlisted);
        foreach (var id in ids.Where(id => olderThan is not { } bound || id.Last.Index < bound.Last.Index))
        {
            try
            {
                var (info, state) = Read(id, allowsLostEvents);
                _whole.Insert(0, id);
                _events.UseOnly(state.EventArchive.Files.Cast<EventFile>());
                return new SnapshotMessage.Loaded(info, state) { ReadFailure = readFailure };
            }
            catch (Exception cause) when (IsOfTheDisk(cause) || cause is FormatException)
            {
                _log.Warning("{0} is passed over: {1}", _files.PathOf(id), cause.Message);
                readFailure ??= cause is FormatException or FileNotFoundException or DamagedFileException ? null : cause;
            }
        }

        return new SnapshotMessage.Loaded(null, null) { ReadFailure = readFailure };
    }

    private SnapshotMessage Load(SnapshotInfo info)
    {
        try
        {
            var (found, state) = Read(info.Id);
            _events.UseOnly(state.EventArchive.Files.Cast<EventFile>());
            return new SnapshotMessage.Loaded(found, state);
        }
        catch (Exception cause) when (IsOfTheDisk(cause) || cause is FormatException)
        {
            return new SnapshotMessage.NotLoaded(info, cause);
        }
    }

    private (SnapshotInfo Info, ReplicatedState State) Read(SnapshotId id, bool allowsLostEvents = false) =>
        new SnapshotFiles(folder) { Progress = LogProgress, ChecksEventFiles = !allowsLostEvents }.Load(id, Unload);

    private void LogProgress(long read, long size) =>
        _log.Info("Loading a snapshot into the store: {0} of {1} MiB", read >> 20, size >> 20);

    private void Unload(EventArchive archive) => archive.Moved(FileEvents(new(archive.InMemory())));

    private Dictionary<EventChunk, ChunkPlace> FileEvents(SnapshotMessage.FileEvents filing)
    {
        Dictionary<EventChunk, ChunkPlace> places = [];
        Try("events cannot stay in their segments, and are copied", () => _events.Segments.Link(filing.Chunks, filing.Entries, places));
        Try("events cannot be moved to a new file", () => _events.Write(filing.Chunks, places));
        return places;
    }

    private void Begin(SnapshotMessage.Begin begin)
    {
        GiveUp();
        _events.UseOnly(begin.EventFiles);
        var isBegun = Try($"{begin.Id} cannot be written", () =>
        {
            using var checkpoint = begin.Failure is { } failure ? throw failure : begin.Checkpoint;
            RequireEventFiles(begin);
            EventFile[] files = [.. begin.EventFiles, .. checkpoint is null ? [] : folder.Keep(checkpoint)];
            _events.UseOnly(files);
            _writing = (begin.Id, begin.At, files.Sum(file => file.Length), _files.Write(begin.Id));
            if (files.Length > 0)
            {
                _writing.Value.Part.Append(EventManifest.Encode(files));
            }
        });
        if (!isBegun)
        {
            GiveUp();
            Sender.Tell(new SnapshotMessage.Ended(false));
        }
    }

    /// <summary>A snapshot replaces the log. It may lack an event file only if neither a peer nor the log can supply the events.</summary>
    private void RequireEventFiles(SnapshotMessage.Begin begin)
    {
        if (begin.EventFiles.Select(file => file.Name).Except(folder.Names()).FirstOrDefault() is not { } gone)
        {
            return;
        }

        if (begin.At.Members.Count != 1)
        {
            throw new IOException($"the event file {gone} is gone: put it back, or repair this member");
        }

        if (logBase?.Invoke() is { } first && CanReplayAfter(first))
        {
            throw new IOException($"the event file {gone} is gone, but the journal has its events: save a backup, then restart this node");
        }
    }

    /// <summary>Whether a restart would find a complete state that the log continues.</summary>
    private bool CanReplayAfter(LogIndex compacted) =>
        compacted == LogIndex.Zero || _files.List().Where(id => id.Last.Index >= compacted).Any(HasAllFiles);

    private bool HasAllFiles(SnapshotId id)
    {
        using var snapshot = _files.Open(id);
        return EventManifest.Read(snapshot, folder) is { } files && !files.Select(file => file.Name).Except(folder.Names()).Any();
    }

    private void Write(SnapshotMessage.Block block)
    {
        if (_writing is not { } writing)
        {
            // Given up already, which was said.
            return;
        }

        if (Try($"{writing.Id} cannot be written", () => writing.Part.Append(block.Bytes.Span)))
        {
            Sender.Tell(new SnapshotMessage.BlockWritten());
            return;
        }

        GiveUp();
        Sender.Tell(new SnapshotMessage.Ended(false));
    }

    private void End()
    {
        if (_writing is not { } writing)
        {
            return;
        }

        SnapshotInfo? written = null;
        if (Try($"{writing.Id} cannot be written", () => written = writing.Part.Complete(writing.Id, writing.At)))
        {
            _writing = null;
            _held = null;
            NowWhole(written!.Id);
            Context.Parent.Tell(new SnapshotMessage.Written(written with { Size = written.Size + writing.EventBytes }));
        }
        else
        {
            GiveUp();
        }

        Sender.Tell(new SnapshotMessage.Ended(written is not null));
    }

    private void Store(StoreChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            Try("received batches could not be kept", () => _receiving?.Part.Flush());
            GiveUpReceiving();
            _shortage = null;
        }

        SnapshotInfo? stored = null;
        if (!Try($"{chunk.Snapshot} cannot be stored", () => stored = Receive(chunk)) || chunk.IsLast)
        {
            GiveUpReceiving();
        }

        if (stored is not null)
        {
            NowWhole(stored.Id);
            Context.Parent.Tell(new SnapshotMessage.Received(chunk.Snapshot, IsWhole: true) { OnDisk = stored });
        }
        else if (chunk.IsLast)
        {
            _log.Warning("{0} did not arrive whole; the leader sends it again", chunk.Snapshot);
            Context.Parent.Tell(new SnapshotMessage.Received(chunk.Snapshot, IsWhole: false) { Shortage = _shortage });
        }
    }

    /// <returns>The stored snapshot, after its last piece.</returns>
    private SnapshotInfo? Receive(StoreChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            _held ??= new(folder, _unconfirmed);
            _receiving = (chunk.Snapshot, new SnapshotReceiver(folder, chunk.Snapshot, _held) { OnPlanned = MakeRoom });
        }

        if (_receiving is not var (info, part) || !info.IsSameFile(chunk.Snapshot))
        {
            return null;
        }

        try
        {
            part.Take(chunk.Offset, chunk.Data.Span);
            return chunk.IsLast ? Complete(part) : null;
        }
        catch (DamagedFileException)
        {
            // The next attempt does without this member's damaged files.
            _held = new(folder, _unconfirmed) { IsSuspect = true };
            throw;
        }
    }

    private SnapshotInfo? Complete(SnapshotReceiver receiver)
    {
        var stored = receiver.Complete();
        if (stored is not null)
        {
            _log.Info("The transfer of {0} has carried {1} of its {2} bytes", stored.Id, receiver.ReceivedBytes, receiver.Length);
        }

        return stored;
    }

    /// <summary>First deletes the files of abandoned transfers that this one cannot use.</summary>
    private void MakeRoom(IReadOnlyList<EventFile> kept, long bytes)
    {
        Try("the lists of an earlier transfer could not be deleted", () => ReceivedBatches.KeepOnly(folder, kept));
        PruneEvents();
        RequireRoom(bytes);
    }

    private void RequireRoom(long bytes)
    {
        if (bytes > 0 && freeBytes?.Invoke() is { } free && free < bytes + SpareBytes)
        {
            _shortage = $"this member needs {((bytes + SpareBytes) >> 20) + 1} MiB of free disk space to catch up, and has {free >> 20} MiB: "
                + "add space, or replace the member with an empty one";
            throw new IOException(_shortage);
        }
    }

    private object Take(SnapshotMessage.Fetched fetched)
    {
        var (info, offset, bytes) = fetched.Chunk;
        var isWhole = true;
        var isStored = Try($"{info} cannot be stored", () =>
        {
            if (offset == 0)
            {
                _fetching?.Dispose();
                _heldInRepair ??= new(folder, _unconfirmed) { IsSuspect = true };
                _fetching = new SnapshotReceiver(folder, info, _heldInRepair, "fetched") { OnPlanned = (_, needed) => RequireRoom(needed) };
            }

            _fetching!.Take(offset, bytes.Span);
            isWhole = !fetched.IsFinal || _fetching.Length < info.Size || Complete(_fetching) is not null;
        });
        if (!isStored || !isWhole)
        {
            return new SnapshotMessage.NotLoaded(info, new IOException("it did not arrive whole"));
        }

        var reply = _fetching!.Length < info.Size ? (object)_fetching.Length
            : fetched.IsFinal ? Load(info)
            : new SnapshotMessage.Loaded(null, null);
        if (reply is SnapshotMessage.Loaded { Info: { } loaded })
        {
            NowWhole(loaded.Id);
            Context.Parent.Tell(new SnapshotMessage.Written(loaded));
        }

        return reply;
    }

    private void PruneEvents() => Try(
        "files of removed events could not be deleted",
        () => _events.Prune([.. _receiving?.Part.EventFiles ?? [], .. _fetching?.EventFiles ?? []]));

    /// <summary>The reply names the offset after a skip. Otherwise the leader would first send a piece that is not needed.</summary>
    private SnapshotMessage.Stored ReplyTo(SnapshotMessage.Store store)
    {
        if (SkippedAfter(store.Chunk) is not { } skipped)
        {
            return new(store.Then, null);
        }

        var next = Math.Min(skipped.Next, skipped.Snapshot.Size - 1);
        var replies = store.Then.Select(
            each => each.Message is SnapshotReply { IsComplete: false } reply ? each with { Message = reply with { Next = next } } : each);
        return new([.. replies], skipped);
    }

    /// <summary>A transfer that has failed skips to its last piece, which ends it.</summary>
    private Input.SnapshotSkipped? SkippedAfter(StoreChunk chunk) => _receiving switch
    {
        null => chunk.IsLast ? null : new(chunk.Snapshot, chunk.Snapshot.Size),
        var (info, part) => part.Length > chunk.Offset + chunk.Data.Length ? new(info, part.Length) : null,
    };

    private void NowWhole(SnapshotId id)
    {
        _unconfirmed.Remove(id);
        _whole.Remove(id);
        _whole.Add(id);
        _whole.Sort((a, b) => a.Last.Index.CompareTo(b.Last.Index));
    }

    private void GiveUp()
    {
        Try("a part of a snapshot could not be deleted", () => _writing?.Part.Dispose());
        _writing = null;
    }

    private void GiveUpReceiving()
    {
        Try("a part of a snapshot could not be deleted", () => _receiving?.Part.Dispose());
        _receiving = null;
    }

    /// <summary>False, with a line in the log, where the disk fails.</summary>
    private bool Try(string what, Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception cause) when (IsOfTheDisk(cause))
        {
            _log.Warning("In {0} {1}: {2}", _files.Path, what, cause.Message);
            return false;
        }
    }

    private static bool IsOfTheDisk(Exception cause) => cause is IOException or UnauthorizedAccessException;
}
