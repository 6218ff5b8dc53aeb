using System.Security.Cryptography;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using ActorCluster.Legacy.Backups;
using ActorCluster.ObjectStores;

namespace ActorCluster.Backups.Incremental;

internal sealed record SpaceBase(string Name, long Id, BaseManifest Base);

/// <summary>
/// The file of a scheduled backup: a base for each space. The chunks are in the folder <c>chunks</c> beside it.
/// <code>
/// manifest := "ACCHUNKS2" default-base count (name id base)… sha256-of-all-before
/// </code>
/// </summary>
internal sealed record BackupManifest(BaseManifest Default, IReadOnlyList<SpaceBase> Spaces)
{
    public const string ChunksPrefix = "chunks/";

    public IEnumerable<BaseManifest> Bases => Spaces.Select(space => space.Base).Prepend(Default);

    private static ReadOnlySpan<byte> Magic => "ACCHUNKS2"u8;

    public static bool Recognizes(FileStream file)
    {
        Span<byte> first = stackalloc byte[Magic.Length - 1];
        return first[..RandomAccess.Read(file.SafeFileHandle, first, 0)].SequenceEqual(Magic[..^1]);
    }

    /// <summary>Returns null if the file is damaged.</summary>
    /// <exception cref="FormatException">A later release has written it.</exception>
    public static BackupManifest? Read(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var content = bytes.AsMemory(0, Math.Max(0, bytes.Length - SHA256.HashSizeInBytes));
        if (!bytes.AsSpan().EndsWith(SHA256.HashData(content.Span)))
        {
            return null;
        }

        if (!content.Span.StartsWith(Magic))
        {
            return FirstManifests.Decode(content) ?? throw new FormatException($"{path} needs a later release of this program");
        }

        var reader = new CompactReader(content[Magic.Length..]);
        return new(
            BaseManifest.Decode(reader.Bytes()),
            reader.List(static (ref from) => new SpaceBase(from.Text(), from.Number(), BaseManifest.Decode(from.Bytes()))));
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Raw(Magic);
        writer.Bytes(Default.Encode().Span);
        writer.List(Spaces, static (to, space) =>
        {
            to.Text(space.Name);
            to.Number(space.Id);
            to.Bytes(space.Base.Encode().Span);
        });
        writer.Raw(SHA256.HashData(writer.Written.Span));
        return writer.Written;
    }

    /// <summary>The blocks and side records of the whole backup.</summary>
    /// <exception cref="ObjectStoreException">A chunk is missing or damaged.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> BlocksIn(string folder) => BlocksOf(Default, folder)
        .Concat(Spaces.SelectMany(space => SpacePieces.Of(space.Name, space.Id, BlocksOf(space.Base, folder))));

    private static IEnumerable<ReadOnlyMemory<byte>> BlocksOf(BaseManifest manifest, string folder)
    {
        var reader = new BaseReader(new FolderStore(folder), ChunksPrefix, manifest, CancellationToken.None);
        return BatchBlocks.Attach(reader.DetachedBlocks(), reader.ReadBatch);
    }
}
