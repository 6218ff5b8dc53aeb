using System.Buffers.Binary;

namespace ActorCluster.Snapshots;

/// <summary>An <see cref="EventFile"/> while it is written. If it is disposed before it is complete, it is deleted.</summary>
internal sealed class EventFilePart(ISnapshotFolder folder, string purpose, ContentHash? hash = null) : IDisposable
{
    private readonly PartFile _file = new(folder, $"{purpose}{EventFile.Suffix}{PartFile.Suffix}");
    private readonly ContentHash _hash = hash ?? new(isQuick: false);

    public long Length => _file.Length;

    public void AppendChunk(ReadOnlySpan<byte> chunk)
    {
        Span<byte> checksum = stackalloc byte[SnapshotFiles.ChecksumSize];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, Crc32C.Of(chunk));
        Append(chunk);
        Append(checksum);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _hash.Append(bytes);
        _file.Write(bytes);
    }

    /// <summary>The file is on the disk under its name when this returns.</summary>
    public EventFile Complete(string? storeName = null)
    {
        var file = new EventFile(folder, _hash.Current(), Length, storeName);
        _file.Publish(file.Name);
        return file;
    }

    /// <summary>Replaces a damaged file, if exactly its content was written.</summary>
    public bool TryCompleteAs(EventFile file) => _hash.Names(file) && Complete().Name == file.Name;

    public void Dispose()
    {
        _hash.Dispose();
        _file.Dispose();
    }
}
