using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>Reads objects from a standby's folder where it has them. The archive alone says which objects exist.</summary>
internal sealed class MirroredStore(IObjectStore archive, IObjectStore mirror) : IObjectStore
{
    public string Location => archive.Location;

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        archive.CreateAsync(name, content, cancellation);

    public async Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        await mirror.FindIntactAsync(name, cancellation) ?? await archive.GetAsync(name, cancellation);

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation) =>
        archive.ListAsync(prefix, cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => archive.DeleteAsync(name, cancellation);

    public void Dispose()
    {
        // The caller owns both stores.
    }
}
