using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Core.Machine;

namespace ActorCluster.Backups;

/// <summary>
/// A backup whose checksum is right. etcd's clients accept only a file of whole 512-byte sectors with a SHA-256 after them.
/// <code>
/// file := state zeros… length-of-state(8 octets, little-endian) sha256-of-all-before
/// </code>
/// </summary>
public sealed class BackupFile
{
    /// <summary>The name of the backup in a data directory. A cluster that is founded there begins with its content.</summary>
    public const string RestoreName = "restore.backup";

    /// <summary>Ends the name of a backup until it is whole.</summary>
    internal const string PartSuffix = ".part";

    private const int SectorBytes = 512;
    private const int ChecksumBytes = SHA256.HashSizeInBytes;

    private readonly string _path;
    private readonly long _stateBytes;

    /// <summary>Reads and checks a whole file.</summary>
    /// <exception cref="FormatException">It is no backup, or damaged.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public BackupFile(string path)
    {
        _path = Directory.Exists(path) ? throw new FormatException($"{path} is a folder: a backup is one file") : path;
        using var file = File.OpenRead(path);
        Bytes = file.CanSeek ? file.Length : throw new FormatException($"{path} is a pipe: save the backup as a file first");
        var first = Read(0, Bytes).FirstOrDefault();
        if (first.Span is [0x1f, 0x8b, ..] or [0x28, 0xb5, 0x2f, 0xfd, ..] or [0xfd, 0x37, 0x7a, ..] or [0x50, 0x4b, 3, 4, ..])
        {
            throw new FormatException($"{path} is compressed (gzip, zstd, xz or zip): unpack it first");
        }

        if (!first.Span.StartsWith("ACSTATE"u8))
        {
            throw new FormatException($"{path} is no backup of ActorCluster's; the snapshots of etcd's own servers cannot be restored");
        }

        if (Bytes < SectorBytes || Bytes % SectorBytes != ChecksumBytes)
        {
            throw new FormatException($"{path} is cut short, or was not made by 'snapshot save'");
        }

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var piece in Read(0, Bytes - ChecksumBytes))
        {
            hash.AppendData(piece.Span);
        }

        var end = Read(Bytes - ChecksumBytes - sizeof(long), Bytes).Single().Span;
        Checksum = end.EndsWith(hash.GetCurrentHash())
            ? Convert.ToHexStringLower(end[sizeof(long)..])
            : throw new FormatException($"{path} is damaged: its checksum is wrong");
        (_stateBytes, Beginning) = (BinaryPrimitives.ReadInt64LittleEndian(end), new StateBeginning(first));
    }

    /// <summary>The size of the file.</summary>
    public long Bytes { get; }

    /// <summary>The SHA-256 at its end, in hexadecimal.</summary>
    public string Checksum { get; }

    /// <summary>The revision of the keys in it.</summary>
    public long Revision => Beginning.Revision.Value;

    /// <summary>When the last command in it came in; null if it has none.</summary>
    public DateTimeOffset? LastWrite => Beginning.NowUnixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(Beginning.NowUnixMs);

    internal StateBeginning Beginning { get; }

    /// <summary>What stands between a state of this length and the checksum.</summary>
    internal static byte[] EndAfter(long stateBytes)
    {
        var end = new byte[sizeof(long) + (-(stateBytes + sizeof(long)) & (SectorBytes - 1))];
        BinaryPrimitives.WriteInt64LittleEndian(end.AsSpan(^sizeof(long)), stateBytes);
        return end;
    }

    /// <summary>The state after its <see cref="Beginning"/>. Each piece is good until the next is read.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> Rest() => Read(Beginning.Length, _stateBytes);

    private IEnumerable<ReadOnlyMemory<byte>> Read(long from, long to)
    {
        using var file = File.OpenRead(_path);
        var buffer = new byte[1 << 20];
        for (file.Position = from; file.Position < to;)
        {
            var piece = buffer.AsMemory(0, (int)Math.Min(buffer.Length, to - file.Position));
            file.ReadExactly(piece.Span);
            yield return piece;
        }
    }
}
