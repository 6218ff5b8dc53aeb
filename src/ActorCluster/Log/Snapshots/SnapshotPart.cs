using System.Buffers.Binary;
using System.IO.Hashing;
using ActorCluster.Core.Raft;

namespace ActorCluster.Snapshots;

/// <summary>A snapshot's file while it is written. If it is disposed before it is complete, it is deleted.</summary>
internal sealed class SnapshotPart(ISnapshotFolder folder, string partName, string name) : IDisposable
{
    private readonly PartFile _file = new(folder, partName);
    private readonly Crc32 _crc = Crc32C.Begin();
    private uint _lastBytes;

    /// <summary>Bytes written.</summary>
    public long Length => _file.Length;

    private uint Checksum => _crc.GetCurrentHashAsUInt32();

    /// <summary>Writes the next bytes of the state.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _crc.Append(bytes);
        _file.Write(bytes);
    }

    /// <summary>Writes the checksum after the state, and gives the file its name; it is on the disk when this returns.</summary>
    public SnapshotInfo Complete(SnapshotId id, Configuration at)
    {
        Span<byte> end = stackalloc byte[SnapshotFiles.ChecksumSize];
        BinaryPrimitives.WriteUInt32LittleEndian(end, Checksum);
        _file.Write(end);
        _file.Publish(name);
        return new SnapshotInfo(id, at, Length, Checksum);
    }

    /// <summary>Writes the next bytes of a file that comes from another member, its checksum at the end included.</summary>
    public void Append(ReadOnlySpan<byte> bytes, SnapshotInfo of)
    {
        var state = (int)Math.Clamp(of.Size - SnapshotFiles.ChecksumSize - Length, 0, bytes.Length);
        _crc.Append(bytes[..state]);
        _file.Write(bytes);
        foreach (var octet in bytes[Math.Max(0, bytes.Length - SnapshotFiles.ChecksumSize)..])
        {
            _lastBytes = (_lastBytes >> 8) | ((uint)octet << 24);
        }
    }

    /// <summary>Whether all of another member's file has arrived, with the right checksum.</summary>
    public bool IsWhole(SnapshotInfo info) => Length == info.Size && Checksum == info.Checksum && _lastBytes == info.Checksum;

    /// <summary>Opens the bytes that are written so far.</summary>
    public Stream Open() => _file.Open();

    /// <summary>Gives a file that came from another member its name; it is on the disk when this returns.</summary>
    public void Publish() => _file.Publish(name);

    public void Dispose() => _file.Dispose();
}
