using System.Buffers.Binary;
using System.Text;

namespace ActorCluster.Snapshots;

/// <summary>
/// The files that a snapshot refers to. It stands before the state in the snapshot's file, unless there are none. A member is sent
/// that file and then these, as one stream.
/// <code>
/// manifest := "ACFILES" 1 count(4 octets) (hash(16 octets) length(8 octets))…      little-endian
///           | "ACFILES" 2 count (hash length name-in-the-store(32 octets, padded with zeros; empty for events))…
/// </code>
/// </summary>
internal static class EventManifest
{
    private const int HeadSize = 12;
    private const int EntrySize = EventFile.HashSize + sizeof(long);
    private const int NamedEntrySize = EntrySize + 32;

    private static ReadOnlySpan<byte> Magic => "ACFILES"u8;

    public static byte[] Encode(IReadOnlyList<EventFile> files)
    {
        var (version, entrySize) = files.Any(file => file.StoreName is not null) ? (2, NamedEntrySize) : (1, EntrySize);
        var bytes = new byte[HeadSize + (files.Count * entrySize)];
        Magic.CopyTo(bytes);
        bytes[Magic.Length] = (byte)version;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(Magic.Length + 1), files.Count);
        foreach (var (i, file) in files.Index())
        {
            var entry = bytes.AsSpan(HeadSize + (i * entrySize), entrySize);
            file.Hash.CopyTo(entry);
            BinaryPrimitives.WriteInt64LittleEndian(entry[EventFile.HashSize..], file.Length);
            Encoding.ASCII.GetBytes(file.StoreName, entry[EntrySize..]);
        }

        return bytes;
    }

    /// <summary>Reads the beginning of a snapshot, and leaves the stream where the state begins.</summary>
    /// <returns>Null if the stream is too short to tell.</returns>
    public static IReadOnlyList<EventFile>? Read(Stream snapshot, ISnapshotFolder folder)
    {
        var buffer = new byte[NamedEntrySize];
        snapshot.Position = 0;
        if (snapshot.Length < HeadSize)
        {
            return null;
        }

        snapshot.ReadExactly(buffer, 0, HeadSize);
        if (!buffer.AsSpan().StartsWith(Magic) || buffer[Magic.Length] is not (1 or 2))
        {
            snapshot.Position = 0;
            return [];
        }

        long count = BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(Magic.Length + 1));
        var entrySize = buffer[Magic.Length] == 1 ? EntrySize : NamedEntrySize;
        if (snapshot.Length < HeadSize + (count * entrySize))
        {
            return null;
        }

        List<EventFile> files = [];
        while (files.Count < count)
        {
            snapshot.ReadExactly(buffer, 0, entrySize);
            var name = Path.GetFileName(Encoding.ASCII.GetString(buffer.AsSpan(EntrySize).TrimEnd((byte)0)));
            var length = BinaryPrimitives.ReadInt64LittleEndian(buffer.AsSpan(EventFile.HashSize));
            files.Add(new EventFile(folder, buffer[..EventFile.HashSize], length, name.Length > 0 ? name : null));
        }

        return files;
    }
}
