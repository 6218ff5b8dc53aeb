using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using ActorCluster.Backups.Etcd;
using ActorCluster.Core.Machine;
using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>
/// A backup whose checksum is right. etcd's clients accept only a file of whole 512-byte sectors with a SHA-256 after them.
/// <code>
/// file := state side-record… zeros… length-of-state(8 octets, little-endian) sha256-of-all-before
/// </code>
/// </summary>
internal sealed class BackupFile
{
    /// <summary>The name of the backup in a data directory. A cluster that is founded there begins with its content.</summary>
    public const string RestoreName = "restore.backup";

    /// <summary>Ends the name of a backup until it is whole.</summary>
    internal const string PartSuffix = ".part";

    private const int SectorBytes = 512;
    private const int ChecksumBytes = SHA256.HashSizeInBytes;

    private readonly string _path;

    /// <summary>Verifies later reads. On processors without SHA instructions, another SHA-256 would take seconds per gigabyte.</summary>
    private readonly XxHash128 _quickHash = new();
    private readonly Lazy<SideRecord?> _unpacked;

    /// <summary>Reads and checks a whole file.</summary>
    /// <exception cref="FormatException">It is no backup, or damaged.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public BackupFile(string path)
        : this(path, progress: null)
    {
    }

    /// <param name="path">The file.</param>
    /// <param name="progress">Is told how many bytes are checked, and the file's size.</param>
    internal BackupFile(string path, Action<long, long>? progress)
    {
        using var file = Open(path);
        (_path, Bytes) = (path, file.Length);
        var first = Read(0, Bytes).FirstOrDefault();
        if (first.Span is [0x1f, 0x8b, ..] or [0x28, 0xb5, 0x2f, 0xfd, ..] or [0xfd, 0x37, 0x7a, ..] or [0x50, 0x4b, 3, 4, ..])
        {
            throw new FormatException($"{path} is compressed (gzip, zstd, xz or zip): unpack it first");
        }

        if (!first.Span.StartsWith("ACSTATE"u8))
        {
            throw new FormatException(BoltMeta.HasMagic(first.Span)
                ? $"{path} is no backup of ActorCluster's; 'snapshot restore' converts an etcd snapshot"
                : $"{path} is no backup of ActorCluster's, and no etcd snapshot");
        }

        if (Bytes < SectorBytes || Bytes % SectorBytes != ChecksumBytes)
        {
            throw new FormatException($"{path} is cut short, or was not made by 'snapshot save'");
        }

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var checkedBytes = 0L;
        foreach (var piece in Read(0, Bytes - ChecksumBytes))
        {
            hash.AppendData(piece.Span);
            _quickHash.Append(piece.Span);
            checkedBytes += piece.Length;
            progress?.Invoke(checkedBytes, Bytes);
        }

        var end = Read(Bytes - ChecksumBytes - sizeof(long), Bytes).Single().Span;
        Checksum = end.EndsWith(hash.GetCurrentHash())
            ? Convert.ToHexStringLower(end[sizeof(long)..])
            : throw new FormatException($"{path} is damaged: its checksum is wrong");
        (StateBytes, Beginning) = (BinaryPrimitives.ReadInt64LittleEndian(end), new StateBeginning(first));
        _unpacked = new(() =>
            SideBlocks().Where(block => block.Span[0] == (byte)SideKind.EventFiles).Select(SideRecord.Decode).FirstOrDefault());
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

    /// <summary>The checksum before a restore unpacked the events.</summary>
    internal string OriginalChecksum => _unpacked.Value?.Name ?? Checksum;

    internal long OriginalBytes => _unpacked.Value?.Version ?? Bytes;

    /// <summary>Where the side records begin.</summary>
    internal long StateBytes { get; }

    /// <exception cref="FormatException">The path names a folder or a pipe.</exception>
    internal static FileStream Open(string path)
    {
        var file = Directory.Exists(path)
            ? throw new FormatException($"{path} is a folder: name a backup or a manifest")
            : File.OpenRead(path);
        if (!file.CanSeek)
        {
            file.Dispose();
            throw new FormatException($"{path} is a pipe: save the backup as a file first");
        }

        return file;
    }

    /// <summary>What stands between the content and the checksum.</summary>
    internal static byte[] EndAfter(long stateBytes, long contentBytes)
    {
        var end = new byte[sizeof(long) + (-(contentBytes + sizeof(long)) & (SectorBytes - 1))];
        BinaryPrimitives.WriteInt64LittleEndian(end.AsSpan(^sizeof(long)), stateBytes);
        return end;
    }

    /// <exception cref="FormatException">A restore has unpacked the events.</exception>
    internal BackupFile RequireEvents() => _unpacked.Value is null
        ? this
        : throw new FormatException($"{_path} was unpacked by a restore, and lacks its events: use the original backup");

    /// <summary>The files that the state refers to, once a restore has unpacked its events.</summary>
    internal IReadOnlyList<EventFile> EventFilesIn(ISnapshotFolder folder) =>
        _unpacked.Value is { } record ? EventManifest.Read(new MemoryStream(record.Data.ToArray()), folder)! : [];

    /// <summary>The state's blocks, and then the side records. They are verified again at the end.</summary>
    /// <exception cref="FormatException">The file has changed since it was checked.</exception>
    internal IEnumerable<ReadOnlyMemory<byte>> Blocks()
    {
        using var file = File.OpenRead(_path);
        var hash = new XxHash128();
        for (var length = Beginning.Length; length > 0 && length <= StateBytes - file.Position; length = PeekBlockLength(file))
        {
            var block = new byte[length];
            file.ReadExactly(block);
            hash.Append(block);
            yield return block;
        }

        var contentBytes = StateBytes;
        foreach (var block in SideBlocks())
        {
            hash.Append(block.Span);
            contentBytes += block.Length;
            yield return block;
        }

        hash.Append(EndAfter(StateBytes, contentBytes));
        if (hash.GetCurrentHashAsUInt128() != _quickHash.GetCurrentHashAsUInt128())
        {
            throw new FormatException($"{_path} is damaged, or has changed while it was read");
        }
    }

    /// <summary>The encoded <see cref="SideRecord"/>s.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> SideBlocks()
    {
        using var file = File.OpenRead(_path);
        for (file.Position = StateBytes; file.Position < Bytes - ChecksumBytes - sizeof(long) && file.ReadByte() > 0;)
        {
            file.Position--;
            var block = new byte[PeekBlockLength(file)];
            file.ReadExactly(block);
            yield return block;
        }
    }

    /// <summary>A block begins with its kind and the length of its content.</summary>
    private static int PeekBlockLength(Stream file)
    {
        Span<byte> header = stackalloc byte[1 + sizeof(int)];
        file.ReadExactly(header);
        file.Position -= header.Length;
        return header.Length + BinaryPrimitives.ReadInt32LittleEndian(header[1..]);
    }

    /// <summary>Each piece is good until the next is read.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> Read(long from, long to)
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
