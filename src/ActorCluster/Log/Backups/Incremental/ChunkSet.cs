using System.Security.Cryptography;
using ActorCluster.ObjectStores;

namespace ActorCluster.Backups.Incremental;

/// <summary>The chunks under one prefix of a store, while a base is written.</summary>
internal sealed class ChunkSet(IObjectStore store, string prefix, Dictionary<string, StoredObject> listed, CancellationToken cancellation)
{
    /// <summary>Each base reads one in so many of the chunks that it shares, so damage does not pass from base to base for ever.</summary>
    private const int RereadOneIn = 32;

    public CancellationToken Cancellation => cancellation;

    public static async Task<ChunkSet> ListAsync(IObjectStore store, string prefix, CancellationToken cancellation)
    {
        var listed = await store.ListAsync(prefix, cancellation).ToListAsync(cancellation);
        return new(store, prefix, listed.ToDictionary(each => each.Name[prefix.Length..]), cancellation);
    }

    public static string HashOf(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content));

    public bool Has(Chunk chunk) => listed.ContainsKey(chunk.Name);

    /// <summary>The chunks of an earlier base that the next one may share.</summary>
    /// <param name="previous">That base.</param>
    /// <param name="created">When its manifest was stored, by the store's clock. A chunk that has changed since is read again.</param>
    public async Task<List<Chunk>> ReusableAsync(BaseManifest previous, DateTimeOffset created)
    {
        List<Chunk> reusable = [];
        var sample = new Random(created.UtcTicks.GetHashCode());
        foreach (var chunk in previous.Chunks.Where(chunk => Has(chunk) && !chunk.HasRemovedEvents))
        {
            var isTrusted = listed[chunk.Name].Created < created && sample.Next(RereadOneIn) > 0;
            if (isTrusted || HashOf(await store.FindIntactAsync(prefix + chunk.Name, cancellation)) == chunk.Hash)
            {
                reusable.Add(chunk);
            }
        }

        return reusable;
    }

    public async Task<Chunk> AddAsync(ReadOnlyMemory<byte> content, string hash, IReadOnlyList<PackedBatch> batches)
    {
        var chunk = new Chunk($"{Guid.NewGuid():N}", hash, content.Length, batches);
        await store.CreateAsync(prefix + chunk.Name, content, cancellation);
        return chunk;
    }
}
