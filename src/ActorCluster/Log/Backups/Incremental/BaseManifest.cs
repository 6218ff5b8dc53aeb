using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Records;
using ActorCluster.ObjectStores;

namespace ActorCluster.Backups.Incremental;

/// <summary>An object that bases share: a part of a serialized state, or batches of one topic.</summary>
/// <param name="Name">Random, so a deletion that is in flight never hits a new chunk.</param>
/// <param name="Hash">The SHA-256 of the content.</param>
/// <param name="Bytes">The length of the content.</param>
/// <param name="Batches">The batches that the base uses.</param>
internal sealed record Chunk(string Name, string Hash, int Bytes, IReadOnlyList<PackedBatch> Batches)
{
    /// <summary>The next base replaces such a chunk, so that erased events leave the store.</summary>
    public bool HasRemovedEvents => Batches.Count > 0 && Batches.Sum(batch => batch.Bytes) < Bytes;
}

internal readonly record struct PackedBatch(BatchId Id, int Position, int Bytes);

/// <summary>The blocks' headers stay out of the chunks: one inserted key moves all later headers, which would change every chunk.</summary>
internal readonly record struct BlockOutline(ReadOnlyMemory<byte> Header, int ContentBytes);

/// <summary>A base is one space's state at one entry. Its manifest lists the chunks. Archives and scheduled backups store bases.</summary>
/// <param name="Scope">Only bases with the same scope share chunks.</param>
/// <param name="Blocks">The state's blocks, and any side records.</param>
/// <param name="State">The blocks' content, in order.</param>
/// <param name="Events">The batches that the blocks name.</param>
internal sealed record BaseManifest(
    string Scope, IReadOnlyList<BlockOutline> Blocks, IReadOnlyList<Chunk> State, IReadOnlyList<Chunk> Events)
{
    public IEnumerable<Chunk> Chunks => State.Concat(Events);

    public long StateBytes => State.Sum(chunk => (long)chunk.Bytes);

    public bool HasRemovedEvents => Events.Any(chunk => chunk.HasRemovedEvents);

    private static ReadOnlySpan<byte> Magic => "ACBASE1"u8;

    /// <inheritdoc cref="ObjectReads.FindIntactAsync"/>
    public static async Task<BaseManifest?> FindAsync(IObjectStore store, string name, CancellationToken cancellation) =>
        await store.FindIntactAsync(name, cancellation) is { } bytes ? Decode(bytes) : null;

    public static BaseManifest Decode(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(Magic))
        {
            throw new FormatException("the manifest of a base needs a later release of this program");
        }

        var reader = new CompactReader(bytes[Magic.Length..]);
        var scope = reader.Text();
        var blocks = reader.List(static (ref from) => new BlockOutline(from.Bytes(), (int)from.Number()));
        return new(scope, blocks, reader.List(ReadChunk), reader.List(ReadChunk));
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Raw(Magic);
        writer.Text(Scope);
        writer.List(Blocks, static (to, block) =>
        {
            to.Bytes(block.Header.Span);
            to.Number(block.ContentBytes);
        });
        writer.List(State, WriteChunk);
        writer.List(Events, WriteChunk);
        return writer.Written;
    }

    private static Chunk ReadChunk(ref CompactReader reader) => new(
        reader.Text(),
        reader.Text(),
        (int)reader.Number(),
        reader.List(static (ref from) => new PackedBatch(BatchId.Read(ref from), (int)from.Number(), (int)from.Number())));

    private static void WriteChunk(RecordWriter writer, Chunk chunk)
    {
        writer.Text(chunk.Name);
        writer.Text(chunk.Hash);
        writer.Number(chunk.Bytes);
        writer.List(chunk.Batches, static (to, batch) =>
        {
            batch.Id.Write(to);
            to.Numbers(batch.Position, batch.Bytes);
        });
    }
}
