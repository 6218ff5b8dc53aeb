using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Records;

namespace ActorCluster.Legacy.Backups;

/// <summary>
/// Reads the manifests of scheduled backups up to 0.7.0. Such a backup is one base that has its events and its spaces among its blocks.
/// The last two pieces are the backup's padding and checksum, and a chunk's name is its hash.
/// <code>
/// content := "ACCHUNKS1" count (header content-length)… chunk-sha256…
/// </code>
/// </summary>
internal static class FirstManifests
{
    private static ReadOnlySpan<byte> Magic => "ACCHUNKS1"u8;

    /// <summary>Returns null for another format.</summary>
    public static BackupManifest? Decode(ReadOnlyMemory<byte> content)
    {
        if (!content.Span.StartsWith(Magic))
        {
            return null;
        }

        var reader = new CompactReader(content[Magic.Length..]);
        var pieces = reader.List(static (ref from) => new BlockOutline(from.Bytes(), (int)from.Number()));
        List<Chunk> chunks = [];
        while (!reader.IsAtEnd)
        {
            var hash = Convert.ToHexStringLower(reader.Bytes().Span);
            chunks.Add(new(hash, hash, Bytes: 0, []));
        }

        return new(new(Scope: "", pieces[..^2], chunks, []), []);
    }
}
