using System.Buffers.Binary;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;

namespace ActorCluster.Snapshots;

/// <summary>
/// A file of events beside the snapshots: a segment of the journal, or chunks of any topics that are each followed by their CRC-32C. It is
/// written once and named by its content, so a file from another member never takes the place of a different one. Safe for use by many
/// threads at once.
/// </summary>
internal sealed class EventFile(ISnapshotFolder folder, byte[] hash, long length, string? storeName = null) : IBatchFile
{
    public const string Suffix = ".events";
    public const string TableSuffix = ".table";

    /// <summary>So many bytes of a <see cref="ContentHash"/> are its name.</summary>
    public const int HashSize = 16;

    private readonly Lock _gate = new();
    private Stream? _open;
    private int _holds;

    public ReadOnlySpan<byte> Hash => hash;

    public string Name { get; } = Convert.ToHexStringLower(hash) + (storeName is null ? Suffix : TableSuffix);

    /// <summary>A file of the store is kept and sent in the same way. This is its name in the store; null for events.</summary>
    public string? StoreName => storeName;

    public long Length => length;

    public Unpacker Unpack => Decompression.Unpack;

    /// <exception cref="IOException">The file is lost or damaged.</exception>
    public ReadOnlyMemory<byte> Read(long position, int count)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(count + SnapshotFiles.ChecksumSize);
        var isWhole = Fill(bytes, position) == bytes.Length
            && Crc32C.Of(bytes.AsSpan(0, count)) == BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(count));
        return isWhole ? bytes.AsMemory(0, count) : throw Damaged($"is damaged after byte {position}");
    }

    /// <exception cref="IOException">The file is lost or damaged.</exception>
    public ReadOnlyMemory<byte> Read(long position, int count, uint checksum)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(count);
        return Fill(bytes, position) == count && Crc32C.Of(bytes) == checksum ? bytes : throw Damaged($"is damaged after byte {position}");
    }

    /// <summary>Whether a stream has exactly this file's content. It reads all of it.</summary>
    public bool Matches(Stream content)
    {
        if (content.Length != length)
        {
            return false;
        }

        using var actual = ContentHash.Like(this);
        var buffer = new byte[64 << 10];
        for (var at = 0L; BadSectors.Read(content, at, buffer) is (var read and > 0, true); at += read)
        {
            actual.Append(buffer.AsSpan(0, read));
        }

        return actual.Names(this);
    }

    public bool IsReadFailure(Exception cause) => cause is IOException or UnauthorizedAccessException;

    public bool IsDamage(Exception cause) => cause is DamagedFileException or FileNotFoundException;

    public IDisposable Hold()
    {
        lock (_gate)
        {
            _open ??= folder.Open(Name);
            _holds++;
            return new Held(this);
        }
    }

    private int Fill(byte[] bytes, long position, Stream file) =>
        BadSectors.Read(file, position, bytes) is (var count, true) ? count : throw Damaged($"is unreadable after byte {position}");

    /// <summary>
    /// Each read opens the file anew. So a slow read delays no other, and a repaired file is used at once, even if the damaged one is held.
    /// </summary>
    private int Fill(byte[] bytes, long position)
    {
        try
        {
            using var own = folder.Open(Name);
            return Fill(bytes, position, own);
        }
        catch (Exception cause) when (
            cause is FileNotFoundException or DirectoryNotFoundException || (DiskNames.IsInUse(cause) && _open is not null))
        {
            // On some of Windows' file systems, a deleted file keeps its name until it is closed, but cannot be opened again.
            lock (_gate)
            {
                return Fill(bytes, position, _open ?? throw Damaged("is missing"));
            }
        }
    }

    private DamagedFileException Damaged(string problem) => new(Path.Combine(folder.Path, Name), problem);

    private sealed class Held(EventFile file) : IDisposable
    {
        public void Dispose()
        {
            lock (file._gate)
            {
                if (--file._holds == 0)
                {
                    file._open!.Dispose();
                    file._open = null;
                }
            }
        }
    }
}
