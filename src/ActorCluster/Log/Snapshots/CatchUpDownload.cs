using ActorCluster.Core.Raft;
using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>Stores the snapshots that leaders send to this member, one at a time.</summary>
internal sealed class CatchUpDownload(
    ISnapshotFolder folder, KeptSnapshots kept, SnapshotDisk disk, Action pruneEvents, ILoggingAdapter log)
{
    private (SnapshotInfo Info, SnapshotReceiver Part)? _receiving;
    private HeldFiles? _held;
    private string? _shortage;

    /// <inheritdoc cref="SnapshotReceiver.EventFiles"/>
    public IReadOnlyList<EventFile> Files => _receiving?.Part.EventFiles ?? [];

    /// <returns>The outcome, after the last piece.</returns>
    public SnapshotMessage.Received? Store(StoreChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            Interrupt();
            _shortage = null;
        }

        SnapshotInfo? stored = null;
        if (!disk.Try($"{chunk.Snapshot} cannot be stored", () => stored = Receive(chunk)) || chunk.IsLast)
        {
            GiveUp();
        }

        if (stored is not null)
        {
            kept.AddWhole(stored.Id);
            return new(chunk.Snapshot, IsWhole: true) { OnDisk = stored };
        }

        if (!chunk.IsLast)
        {
            return null;
        }

        log.Warning("{0} did not arrive whole; the leader sends it again", chunk.Snapshot);
        return new(chunk.Snapshot, IsWhole: false) { Shortage = _shortage };
    }

    /// <summary>The reply names the offset after a skip. Otherwise the leader would first send a piece that is not needed.</summary>
    public SnapshotMessage.Stored ReplyTo(SnapshotMessage.Store store)
    {
        if (SkippedAfter(store.Chunk) is not { } skipped)
        {
            return new(store.Then, null);
        }

        var next = Math.Min(skipped.Next, skipped.Snapshot.EndOffset - 1);
        var replies = store.Then.Select(
            each => each.Message is SnapshotReply { IsComplete: false } reply ? each with { Message = reply with { Next = next } } : each);
        return new([.. replies], skipped);
    }

    /// <summary>Ends the transfer, and keeps its batches for the next one.</summary>
    public void Interrupt()
    {
        disk.Try("received batches could not be kept", () => _receiving?.Part.Flush());
        GiveUp();
    }

    /// <summary>Ends a transfer that has become needless, because a new leader has caught this member up from its log.</summary>
    public void GiveUpThrough(LogIndex index)
    {
        if (_receiving?.Info.Last.Index <= index)
        {
            GiveUp();
        }
    }

    /// <summary>Makes the next transfer check this member's files again.</summary>
    public void ForgetChecks() => _held = null;

    private SnapshotInfo? Receive(StoreChunk chunk)
    {
        if (chunk.Offset == 0)
        {
            _held ??= kept.Held(isSuspect: false);
            _receiving = (chunk.Snapshot, new SnapshotReceiver(folder, chunk.Snapshot, _held) { OnPlanned = MakeRoom, Log = log });
        }

        if (_receiving is not var (info, part) || !info.IsSameFile(chunk.Snapshot))
        {
            return null;
        }

        // A skip of an earlier attempt can reach the rules late. The leader would then send all offsets of the rows, which takes years.
        if (chunk.Offset > part.Length)
        {
            throw new IOException($"the bytes from offset {part.Length} on were left out");
        }

        try
        {
            part.Take(chunk.Offset, chunk.Data.Span);
            return chunk.IsLast ? part.Complete() : null;
        }
        catch (DamagedFileException)
        {
            // The next attempt does without this member's damaged files.
            _held = kept.Held(isSuspect: true);
            throw;
        }
        catch (SnapshotDisk.NoRoomException shortage)
        {
            _shortage = shortage.Message;
            throw;
        }
    }

    /// <summary>First deletes the files of abandoned transfers that this one cannot use.</summary>
    private void MakeRoom(IReadOnlyList<EventFile> needed, long bytes)
    {
        disk.Try("the lists of an earlier transfer could not be deleted", () => ReceivedBatches.KeepOnly(folder, needed));
        pruneEvents();
        disk.RequireRoom(bytes);
    }

    /// <summary>A transfer that has failed skips to its last piece, which ends it.</summary>
    private Input.SnapshotSkipped? SkippedAfter(StoreChunk chunk) => _receiving switch
    {
        null => chunk.IsLast ? null : new(chunk.Snapshot, chunk.Snapshot.EndOffset),
        var (info, part) => part.Length > chunk.Offset + chunk.Data.Length ? new(info, part.Length) : null,
    };

    private void GiveUp()
    {
        disk.Try("a part of a snapshot could not be deleted", () => _receiving?.Part.Dispose());
        _receiving = null;
    }
}
