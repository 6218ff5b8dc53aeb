using ActorCluster.Core.Events.Chunks;
using ActorCluster.ObjectStores;

namespace ActorCluster.Backups.Incremental;

/// <summary>Reads a base, and checks each chunk. It blocks, so it is for commands and not for nodes.</summary>
internal sealed class BaseReader(IObjectStore store, string prefix, BaseManifest manifest, CancellationToken cancellation)
{
    private const int CachedBytes = 32 << 20;

    private readonly Queue<(string Name, byte[] Content)> _cache = [];
    private readonly Dictionary<BatchId, (Chunk Chunk, PackedBatch Batch)> _places =
        manifest.Events.SelectMany(chunk => chunk.Batches, (chunk, batch) => (chunk, batch)).ToDictionary(place => place.batch.Id);

    /// <summary>The blocks as they were written, which only name their batches, and the side records.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> DetachedBlocks()
    {
        var rest = ReadOnlyMemory<byte>.Empty;
        var next = 0;
        foreach (var (header, contentBytes) in manifest.Blocks)
        {
            var block = new byte[header.Length + contentBytes];
            header.CopyTo(block);
            for (var filled = header.Length; filled < block.Length;)
            {
                rest = rest.IsEmpty ? Read(manifest.State[next++]) : rest;
                var taken = Math.Min(rest.Length, block.Length - filled);
                rest[..taken].CopyTo(block.AsMemory(filled));
                rest = rest[taken..];
                filled += taken;
            }

            yield return block;
        }
    }

    /// <summary>Returns a copy, so that the caller's caches do not keep whole chunks alive.</summary>
    public ReadOnlyMemory<byte> ReadBatch(BatchId id)
    {
        var (chunk, batch) = _places[id];
        if (_cache.FirstOrDefault(each => each.Name == chunk.Name).Content is not { } content)
        {
            while (_cache.Sum(each => each.Content.Length) > CachedBytes)
            {
                _cache.Dequeue();
            }

            content = Read(chunk);
            _cache.Enqueue((chunk.Name, content));
        }

        return content.AsSpan(batch.Position, batch.Bytes).ToArray();
    }

    private byte[] Read(Chunk chunk)
    {
        var name = prefix + chunk.Name;
        var content = store.RequireAsync(name, cancellation).GetAwaiter().GetResult();
        return ChunkSet.HashOf(content) == chunk.Hash
            ? content
            : throw new ObjectStoreException(ObjectStoreFault.Altered, $"{store.Location}/{name} is damaged: its checksum is wrong");
    }
}
