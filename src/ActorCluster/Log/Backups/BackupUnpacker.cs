using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>
/// Moves the events of a backup and of its spaces into event files. Each state that had events is then followed by a record of
/// <see cref="SideKind.EventFiles"/>. A backup without chunks of events stays as it is.
/// </summary>
internal sealed class BackupUnpacker(ISnapshotFolder folder, IEnumerator<ReadOnlyMemory<byte>> source)
{
    private bool _hasBlock = source.MoveNext();

    /// <summary>The unread bytes of a space's last record.</summary>
    private ReadOnlyMemory<byte> _piece;

    public static IEnumerable<ReadOnlyMemory<byte>> Unpack(IEnumerable<ReadOnlyMemory<byte>> blocks, ISnapshotFolder folder)
    {
        using var original = new BackupEnd();
        using var events = new EventUnpacker(folder);
        using var source = events.Unpack(blocks.Select(original.Add)).GetEnumerator();
        foreach (var block in new BackupUnpacker(folder, source).UnpackSpaces())
        {
            yield return block;
        }

        if (folder.Names().Count > 0)
        {
            yield return RecordOf(events, original);
        }
    }

    private static ReadOnlyMemory<byte> RecordOf(EventUnpacker events, BackupEnd original)
    {
        var checksum = Convert.ToHexStringLower(original.Complete().Checksum);
        return new SideRecord(SideKind.EventFiles, checksum, original.Bytes, EventManifest.Encode(events.Files)).Encode();
    }

    private IEnumerable<ReadOnlyMemory<byte>> UnpackSpaces()
    {
        while (_hasBlock)
        {
            if (PeekSpace() is not { } space)
            {
                yield return source.Current;
                _hasBlock = source.MoveNext();
                continue;
            }

            foreach (var piece in UnpackSpace(space.Version))
            {
                yield return (space with { Data = piece }).Encode();
            }
        }
    }

    /// <summary>A space's records hold a backup of their own. If that is cut short, a later record calls the space missing.</summary>
    private IEnumerable<ReadOnlyMemory<byte>> UnpackSpace(long spaceId)
    {
        using var original = new BackupEnd();
        using var end = new BackupEnd();
        using var events = new EventUnpacker(folder);
        foreach (var block in events.Unpack(StateBlocks.Read(buffer => Fill(spaceId, buffer)).Select(original.Add)))
        {
            yield return end.Add(block);
        }

        var rest = ReadRest(spaceId);
        if (rest.IsEmpty)
        {
            yield break;
        }

        while (rest.Length > sizeof(long) + SHA256.HashSizeInBytes && SideRecord.IsOne(rest))
        {
            var length = Math.Min(rest.Length, StateFormat.BlockHeaderSize + BinaryPrimitives.ReadInt32LittleEndian(rest.Span[1..]));
            yield return end.Add(original.Add(rest[..length]));
            rest = rest[length..];
        }

        if (events.Files.Count > 0)
        {
            yield return end.Add(RecordOf(events, original));
        }

        var (padding, checksum) = end.Complete();
        yield return padding;
        yield return checksum;
    }

    private bool Fill(long spaceId, Span<byte> buffer)
    {
        while (!buffer.IsEmpty && HasPiece(spaceId))
        {
            var count = Math.Min(buffer.Length, _piece.Length);
            _piece.Span[..count].CopyTo(buffer);
            _piece = _piece[count..];
            buffer = buffer[count..];
        }

        return buffer.IsEmpty;
    }

    private ReadOnlyMemory<byte> ReadRest(long spaceId)
    {
        using var rest = new MemoryStream();
        for (; HasPiece(spaceId); _piece = default)
        {
            rest.Write(_piece.Span);
        }

        return rest.ToArray();
    }

    private bool HasPiece(long spaceId)
    {
        while (_piece.IsEmpty && PeekSpace() is { } record && record.Version == spaceId)
        {
            _piece = record.Data;
            _hasBlock = source.MoveNext();
        }

        return !_piece.IsEmpty;
    }

    private SideRecord? PeekSpace()
    {
        var record = _hasBlock && source.Current.Span is [(byte)SideKind.Space, ..] ? SideRecord.Decode(source.Current) : null;
        return record is { NamesSingleSpace: false } ? record : null;
    }
}
