using System.Buffers.Binary;

namespace ActorCluster.Snapshots;

/// <summary>
/// The event files that a snapshot refers to. It stands before the state in the snapshot's file, unless there are none. A member is sent
/// that file and then these, as one stream.
/// <code>
/// manifest := "ACFILES" 1 count(4 octets) (hash(16 octets) length(8 octets))…      little-endian
/// </code>
/// </summary>
internal static class EventManifest
{
    private const int HeadSize = 12;
    private const int EntrySize = EventFile.HashSize + sizeof(long);

    private static ReadOnlySpan<byte> Magic => "ACFILES\u0001"u8;

    public static byte[] Encode(IReadOnlyList<EventFile> files)
    {
        var bytes = new byte[HeadSize + (files.Count * EntrySize)];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(Magic.Length), files.Count);
        foreach (var (i, file) in files.Index())
        {
            var entry = bytes.AsSpan(HeadSize + (i * EntrySize));
            file.Hash.CopyTo(entry);
            BinaryPrimitives.WriteInt64LittleEndian(entry[EventFile.HashSize..], file.Length);
        }

        return bytes;
    }

    /// <summary>Reads the beginning of a snapshot, and leaves the stream where the state begins.</summary>
    /// <returns>Null if the stream is too short to tell.</returns>
    public static IReadOnlyList<EventFile>? Read(Stream snapshot, ISnapshotFolder folder)
    {
        var buffer = new byte[EntrySize];
        snapshot.Position = 0;
        if (snapshot.Length < HeadSize)
        {
            return null;
        }

        snapshot.ReadExactly(buffer, 0, HeadSize);
        if (!buffer.AsSpan().StartsWith(Magic))
        {
            snapshot.Position = 0;
            return [];
        }

        long count = BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(Magic.Length));
        if (snapshot.Length < HeadSize + (count * EntrySize))
        {
            return null;
        }

        List<EventFile> files = [];
        while (files.Count < count)
        {
            snapshot.ReadExactly(buffer);
            var length = BinaryPrimitives.ReadInt64LittleEndian(buffer.AsSpan(EventFile.HashSize));
            files.Add(new EventFile(folder, buffer[..EventFile.HashSize], length));
        }

        return files;
    }
}
