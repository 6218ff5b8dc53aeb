using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Succession;

/// <summary>
/// The object of <c>actorcluster init</c> in an archive without a cluster. It lets a node on an ephemeral disk create one. Once the archive
/// has a cluster, nodes restore that instead, and an archive that is lost or not mounted lacks this object too.
/// </summary>
internal static class ArchivePermit
{
    private const string Name = "new-cluster";

    /// <summary>Only the name counts, so the command needs no key.</summary>
    public static Task<bool> ExistsAsync(IObjectStore store, CancellationToken cancellation) =>
        store.ListAsync(Name, cancellation).AnyAsync(cancellation).AsTask();

    /// <exception cref="FormatException">The archive has a cluster.</exception>
    public static async Task GrantAsync(IObjectStore store, CancellationToken cancellation)
    {
        if (await store.ListAsync(Objects.History.Registry, cancellation).AnyAsync(cancellation))
        {
            throw new FormatException($"{store.Location} has a cluster already: restore that, or choose an empty location");
        }

        await store.CreateAsync(Name, ReadOnlyMemory<byte>.Empty, cancellation);
    }
}
