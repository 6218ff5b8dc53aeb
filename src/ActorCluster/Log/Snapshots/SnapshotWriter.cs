using ActorCluster.Core.Raft;

namespace ActorCluster.Snapshots;

/// <summary>Writes this member's own snapshots, one at a time. After a failure, the unfinished file is deleted.</summary>
internal sealed class SnapshotWriter(ISnapshotFolder folder, EventFiles events, SnapshotDisk disk, Func<LogIndex>? logBase)
{
    private readonly SnapshotFiles _files = new(folder);
    private Draft? _draft;

    public bool IsWriting => _draft is not null;

    public bool TryBegin(SnapshotMessage.Begin begin)
    {
        GiveUp();
        events.UseOnly(begin.EventFiles);
        return TryWrite(begin.Id, () => Begin(begin));
    }

    public bool TryAppend(ReadOnlyMemory<byte> block) => TryWrite(_draft!.Begin.Id, () => _draft.Part.Append(block.Span));

    /// <summary>Returns null if the disk fails.</summary>
    public SnapshotInfo? Complete()
    {
        var (begin, files, part) = _draft!;
        SnapshotInfo? written = null;
        if (!TryWrite(begin.Id, () => written = part.Complete(begin.Id, begin.At)))
        {
            return null;
        }

        _draft = null;
        return SnapshotFiles.WithFiles(written!, files, begin.MayOfferRows);
    }

    public void GiveUp()
    {
        disk.Try("a part of a snapshot could not be deleted", () => _draft?.Part.Dispose());
        _draft = null;
    }

    private bool TryWrite(SnapshotId id, Action write)
    {
        var isWritten = disk.Try($"{id} cannot be written", write);
        if (!isWritten)
        {
            GiveUp();
        }

        return isWritten;
    }

    private void Begin(SnapshotMessage.Begin begin)
    {
        if (begin.Failure is { } failure)
        {
            throw failure;
        }

        using var checkpoint = begin.Checkpoint;
        RequireEventFiles(begin);
        EventFile[] files = [.. begin.EventFiles, .. checkpoint is null ? [] : folder.Keep(checkpoint)];
        events.UseOnly(files);
        _draft = new(begin, files, _files.Write(begin.Id));
        if (files.Length > 0)
        {
            _draft.Part.Append(EventManifest.Encode(files));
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

    private sealed record Draft(SnapshotMessage.Begin Begin, EventFile[] Files, SnapshotPart Part);
}
