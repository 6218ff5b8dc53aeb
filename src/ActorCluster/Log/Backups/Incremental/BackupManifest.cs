using System.Security.Cryptography;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Backups.Incremental;

/// <summary>
/// Lists the chunks that make up the bytes of a <see cref="BackupFile"/>. The blocks' headers are kept here, not in the chunks: one
/// inserted key moves all later headers, which would change every later chunk.
/// <code>
/// manifest := "ACCHUNKS1" count (header content-length)… chunk-sha256… sha256-of-all-before
/// </code>
/// </summary>
internal sealed class BackupManifest
{
    private readonly List<(ReadOnlyMemory<byte> Header, int Length)> _pieces = [];

    public List<string> Chunks { get; } = [];

    private static ReadOnlySpan<byte> Magic => "ACCHUNKS1"u8;

    public static bool Recognizes(FileStream file)
    {
        Span<byte> first = stackalloc byte[Magic.Length];
        return first[..RandomAccess.Read(file.SafeFileHandle, first, 0)].SequenceEqual(Magic);
    }

    /// <summary>Returns null if the file is damaged.</summary>
    public static BackupManifest? Read(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var content = bytes.AsMemory(0, Math.Max(0, bytes.Length - SHA256.HashSizeInBytes));
        if (!content.Span.StartsWith(Magic) || !bytes.AsSpan().EndsWith(SHA256.HashData(content.Span)))
        {
            return null;
        }

        var manifest = new BackupManifest();
        var reader = new CompactReader(content[Magic.Length..]);
        for (var left = reader.Count(); left > 0; left--)
        {
            manifest._pieces.Add((reader.Bytes(), (int)reader.Number()));
        }

        while (!reader.IsAtEnd)
        {
            manifest.Chunks.Add(Convert.ToHexStringLower(reader.Bytes().Span));
        }

        return manifest;
    }

    /// <summary>Records a piece that <see cref="BackupWriter"/> wrote, and returns the part that belongs in the chunks.</summary>
    public ReadOnlySpan<byte> Add(ReadOnlySpan<byte> piece)
    {
        var content = piece[StateFormat.BlockHeaderSize..];
        _pieces.Add((piece[..StateFormat.BlockHeaderSize].ToArray(), content.Length));
        return content;
    }

    public void Write(string path)
    {
        var writer = new RecordWriter();
        writer.Raw(Magic);
        writer.Number(_pieces.Count);
        foreach (var (header, length) in _pieces)
        {
            writer.Bytes(header.Span);
            writer.Number(length);
        }

        Chunks.ForEach(name => writer.Bytes(Convert.FromHexString(name)));
        writer.Raw(SHA256.HashData(writer.Written.Span));
        ChunkStore.WriteFile(path, writer.Written.Span);
    }

    /// <summary>The pieces as they were written: the blocks, the side records, the padding and the checksum.</summary>
    /// <exception cref="FormatException">A chunk is missing or damaged.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Pieces(ChunkStore store)
    {
        var (chunk, next) = (ReadOnlyMemory<byte>.Empty, 0);
        foreach (var (header, length) in _pieces)
        {
            var piece = new byte[header.Length + length];
            header.CopyTo(piece);
            for (var filled = header.Length; filled < piece.Length;)
            {
                chunk = chunk.IsEmpty ? store.Read(Chunks[next++]) : chunk;
                var taken = Math.Min(chunk.Length, piece.Length - filled);
                chunk[..taken].CopyTo(piece.AsMemory(filled));
                (chunk, filled) = (chunk[taken..], filled + taken);
            }

            yield return piece;
        }
    }
}
