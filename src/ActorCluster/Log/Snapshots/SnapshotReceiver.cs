using System.Buffers.Binary;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Transfer;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots.Rows;
using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>
/// Takes another member's <see cref="SnapshotSource"/>. The snapshot's own file comes first, and says where each batch is in the rest. The
/// receiver then skips to the batches that it lacks, and to either rows or tables. The snapshot gets its name when all are on the disk.
/// </summary>
internal sealed class SnapshotReceiver(ISnapshotFolder folder, SnapshotInfo info, HeldFiles held, string purpose = "received") : IDisposable
{
    private readonly SnapshotPart _part = new SnapshotFiles(folder).Receive(info.Id, purpose);
    private readonly MemoryStream _buffer = new();
    private long _sentFileBytes;
    private IReadOnlyList<EventFile>? _sentFiles;
    private Queue<Wanted>? _wanted;
    private BatchReceiver? _batches;
    private EventFilePart? _file;
    private EventFile? _damaged;
    private StoreUpdate? _update;
    private IReadOnlyList<EventFile>? _updatedTables;

    /// <summary>Bytes received or skipped.</summary>
    public long Length { get; private set; }

    /// <summary>Bytes received, needed or not.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>The files that must not be deleted meanwhile.</summary>
    public IReadOnlyList<EventFile> EventFiles => [.. _sentFiles ?? [], .. _batches?.Files ?? [], .. _updatedTables ?? []];

    /// <summary>Is told the files to keep, and the bytes to write, before it receives batches or tables. It throws to refuse.</summary>
    public Action<IReadOnlyList<EventFile>, long>? OnPlanned { get; init; }

    public ILoggingAdapter Log { get; init; } = NoLogger.Instance;

    private SnapshotInfo OwnFile => info with { Size = info.Size - _sentFileBytes };

    private long RowsStart => OwnFile.Size + _sentFiles!.Events().Sum(file => file.Length);

    /// <summary>Stores what is needed of a piece, and skips to the next needed byte. It ignores a piece after a gap.</summary>
    /// <exception cref="IOException">The disk fails, or the bytes are damaged.</exception>
    public void Take(long offset, ReadOnlySpan<byte> bytes)
    {
        ReceivedBytes += bytes.Length;
        while (offset <= Length && Length < Math.Min(info.EndOffset, offset + bytes.Length))
        {
            var next = bytes[(int)(Length - offset)..];
            if (_damaged is not null)
            {
                throw DamagedAtSender(_damaged);
            }

            if (_sentFiles is null)
            {
                TakeManifest(next);
            }
            else if (_wanted is null)
            {
                TakeOwnFile(next);
            }
            else if (_wanted.TryPeek(out var wanted))
            {
                TakeWanted(wanted, next);
            }
            else
            {
                TakeRows(_update!, next);
            }
        }
    }

    /// <summary>Keeps the batches that have arrived for the next transfer.</summary>
    public void Flush() => _batches?.Flush();

    /// <summary>The snapshot as it is on this member's disk now; null if a part of it has not arrived.</summary>
    public SnapshotInfo? Complete()
    {
        if (_wanted is not { Count: 0 } || _update is not null)
        {
            return null;
        }

        Log.Info("The transfer of {0} has carried {1} of its {2} bytes", info.Id, ReceivedBytes, info.Size);
        if (_batches is null && _updatedTables is null)
        {
            _part.Publish();
            return SnapshotFiles.WithFiles(OwnFile, _sentFiles!, info.OffersRows);
        }

        using var received = _part.Open();
        using var own = new SnapshotFiles(folder).Receive(info.Id, "rewritten");
        var (blocks, events) = OwnForm(received);
        EventFile[] files = [.. events, .. _updatedTables ?? _sentFiles!.Tables()];
        own.Append(EventManifest.Encode(files));
        foreach (var block in blocks)
        {
            own.Append(block.Span);
        }

        return SnapshotFiles.WithFiles(own.Complete(info.Id, info.At), files, info.OffersRows);
    }

    public void Dispose()
    {
        using (_part)
        using (_batches)
        using (_update)
        {
            _file?.Dispose();
        }
    }

    private static IOException DamagedAtSender(EventFile file) => new($"{file.Name} is damaged at the member that sends it");

    private void TakeManifest(ReadOnlySpan<byte> bytes)
    {
        _buffer.Position = _buffer.Length;
        _buffer.Write(bytes);
        if (EventManifest.Read(_buffer, folder) is not { } files)
        {
            Length += bytes.Length;
            return;
        }

        foreach (var file in files)
        {
            if (file.Length <= 0 || file.Length >= OwnFile.Size - Length)
            {
                throw new IOException("its manifest is damaged");
            }

            _sentFileBytes += file.Length;
        }

        // Only the earlier pieces: this one is taken again, as a part of the snapshot's own file.
        _part.Append(_buffer.GetBuffer().AsSpan(0, (int)Length), OwnFile);
        _buffer.SetLength(0);
        _sentFiles = files;
    }

    private void TakeOwnFile(ReadOnlySpan<byte> bytes)
    {
        _part.Append(bytes[..(int)Math.Min(bytes.Length, OwnFile.Size - Length)], OwnFile);
        Length = _part.Length;
        if (Length < OwnFile.Size)
        {
            return;
        }

        if (!_part.IsWhole(OwnFile))
        {
            throw new IOException("its checksum is wrong");
        }

        _batches = ReadIndex() is { } offer ? new(folder, purpose, offer, held) : null;
        var tableBytes = MissingTables().Sum(each => each.File.Length);
        _update = info.OffersRows && tableBytes > 0 ? StoreUpdate.Find(folder, held, tableBytes) : null;
        _wanted = new(MissingEvents().Concat(_update is null ? MissingTables() : []));
        var fileBytes = _wanted.Where(each => each.Batch is null).Sum(each => each.File.Length);
        var batchBytes = _batches is null ? 0 : _batches.Plan.NewBytes + OwnFile.Size;
        var indexBytes = _update is null ? 0 : Math.Min(batchBytes, tableBytes);
        OnPlanned?.Invoke(EventFiles, fileBytes + batchBytes + indexBytes);
        SkipToWanted();
    }

    private (IEnumerable<ReadOnlyMemory<byte>> Blocks, EventFile[] Files) OwnForm(Stream received)
    {
        var events = EventManifest.Read(received, folder)!.Events();
        return _batches?.Rewrite(StateBlocks.Read(received), events) ?? (StateBlocks.Read(received), events);
    }

    private EventStore ReadTopics()
    {
        using var received = _part.Open();
        var (blocks, events) = OwnForm(received);
        return TopicReader.Read(blocks, events);
    }

    private void TakeRows(StoreUpdate update, ReadOnlySpan<byte> bytes)
    {
        if (update.Offset == 0)
        {
            Log.Info("This member compares its rows with those of {0}", info.Id);
        }

        try
        {
            update.Take(bytes, ReadTopics);
            if (update.IsComplete)
            {
                _updatedTables = update.Keep(info.Last.Index);
                EndUpdate();
            }
        }
        catch (Exception cause) when (SnapshotDisk.IsFailure(cause) || cause is FormatException)
        {
            Log.Info("This member takes the whole store of {0}: {1}", info.Id, cause.Message);
            EndUpdate();
            _wanted = new(MissingTables());
            OnPlanned?.Invoke(EventFiles, _wanted.Sum(each => each.File.Length));
        }

        SkipToWanted();
    }

    private void EndUpdate()
    {
        _update?.Dispose();
        _update = null;
    }

    /// <summary>Null if all files are taken whole.</summary>
    private BatchIndex? ReadIndex()
    {
        var events = _sentFiles!.Events();
        using var received = _part.Open();
        EventManifest.Read(received, folder);
        try
        {
            return events.Length == 0 ? null : BatchIndexReader.Read(StateBlocks.Read(received), events);
        }
        catch (FormatException cause)
        {
            throw new IOException($"this release cannot read it: {cause.Message}", cause);
        }
    }

    private IEnumerable<Wanted> MissingTables()
    {
        var fileStart = RowsStart + (info.OffersRows ? SnapshotInfo.RowOffsets : 0);
        foreach (var file in _sentFiles!.Tables())
        {
            if (!held.HasIntact(file))
            {
                yield return new(file, fileStart, Batch: null);
            }

            fileStart += file.Length;
        }
    }

    private IEnumerable<Wanted> MissingEvents()
    {
        var missing = (_batches?.Plan.Missing ?? []).ToLookup(batch => batch.Chunk.Place!.Value.File);
        var fileStart = OwnFile.Size;
        foreach (var file in _sentFiles!.Events())
        {
            if (_batches is null && !held.HasIntact(file))
            {
                yield return new(file, fileStart, Batch: null);
            }

            foreach (var batch in missing[file].OrderBy(batch => batch.Chunk.Place!.Value.Position))
            {
                yield return new(file, fileStart, batch);
            }

            fileStart += file.Length;
        }
    }

    private void TakeWanted(Wanted wanted, ReadOnlySpan<byte> bytes)
    {
        bytes = bytes[..(int)Math.Min(bytes.Length, wanted.End - Length)];
        Length += bytes.Length;
        if (wanted.Batch is null)
        {
            _file ??= new(folder, purpose, ContentHash.Like(wanted.File));
            _file.Append(bytes);
        }
        else
        {
            _buffer.Write(bytes);
        }

        if (Length < wanted.End)
        {
            return;
        }

        if (wanted.Batch is null ? TryStoreFile(wanted.File) : TryStoreBatch(wanted.Batch))
        {
            _wanted!.Dequeue();
            SkipToWanted();
            return;
        }

        // The sender checks a file when it reads the last byte. The transfer fails only there, so that the sender learns of its damage.
        Flush();
        _damaged = wanted.File;
        Length = wanted.FileStart + wanted.File.Length - 1;
    }

    private bool TryStoreFile(EventFile expected)
    {
        using var whole = _file!;
        _file = null;
        var stored = whole.Complete(expected.StoreName);
        held.AddIntact(stored);
        return stored.Name == expected.Name;
    }

    private bool TryStoreBatch(ListedBatch batch)
    {
        var place = batch.Chunk.Place!.Value;
        var bytes = _buffer.GetBuffer().AsSpan();
        var checksum = place.Checksum ?? BinaryPrimitives.ReadUInt32LittleEndian(bytes[place.Length..]);
        if (Crc32C.Of(bytes[..place.Length]) != checksum)
        {
            return false;
        }

        _batches!.Store(batch, bytes[..place.Length]);
        _buffer.SetLength(0);
        return true;
    }

    private void SkipToWanted()
    {
        Length = _wanted!.TryPeek(out var next) ? next.Start
            : _update is not null ? RowsStart + _update.Offset
            : info.EndOffset;
        if (next?.Batch is null)
        {
            Flush();
        }
    }

    /// <summary>A part of the sender's stream: one batch of a file, or the whole file.</summary>
    private sealed record Wanted(EventFile File, long FileStart, ListedBatch? Batch)
    {
        public long Start => FileStart + (Batch?.Chunk.Place?.Position ?? 0);

        public long End => Start + Batch?.Chunk.Place switch
        {
            null => File.Length,
            { Checksum: null } place => place.Length + SnapshotFiles.ChecksumSize,
            { } inSegment => inSegment.Length,
        };
    }
}
