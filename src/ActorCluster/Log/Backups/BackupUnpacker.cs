using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>
/// Moves the events of a backup and of its spaces into event files. Each state that had events is then followed by a record of
/// <see cref="SideKind.EventFiles"/>. A backup without chunks of events stays as it is.
/// </summary>
internal sealed class BackupUnpacker(ISnapshotFolder folder, BackupReader reader)
{
    public static IEnumerable<ReadOnlyMemory<byte>> Unpack(IEnumerable<ReadOnlyMemory<byte>> blocks, ISnapshotFolder folder)
    {
        using var original = new BackupEnd();
        using var events = new EventUnpacker(folder);
        using var source = events.Unpack(blocks.Select(original.Add)).GetEnumerator();
        foreach (var block in new BackupUnpacker(folder, new(source)).UnpackSpaces())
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
        while (reader.HasBlock)
        {
            if (reader.PeekSpace() is not { } space)
            {
                yield return reader.Current;
                reader.Advance();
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
        foreach (var block in events.Unpack(reader.ReadState(spaceId).Select(original.Add)))
        {
            yield return end.Add(block);
        }

        var rest = reader.ReadRest(spaceId);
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
}
