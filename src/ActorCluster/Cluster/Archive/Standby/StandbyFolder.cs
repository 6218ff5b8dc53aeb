using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Writing;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Standby;

/// <summary>Records in a standby's folder which cluster it follows.</summary>
internal static class StandbyFolder
{
    private const string OwnerPrefix = "standby-";

    /// <summary>Null for another folder. An interrupted change leaves two names, of which the older is superseded.</summary>
    public static async Task<string?> FindClusterAsync(IObjectStore folder, Production production, CancellationToken cancellation) =>
        (await ListAsync(folder, cancellation)).OrderBy(production.HasSuperseded).FirstOrDefault();

    /// <summary>Returns the cluster to follow. A standby deletes old objects in its folder, so it must never be given an archive.</summary>
    public static async Task<string> ClaimAsync(IObjectStore folder, ArchiveCatalog catalog, CancellationToken cancellation)
    {
        var followed = await FindClusterAsync(folder, catalog.Production, cancellation);
        if (followed is null && (await History.ListIdsAsync(folder, cancellation)).Count > 0)
        {
            throw new FormatException($"{folder.Location} is an archive: give the standby a folder of its own");
        }

        var cluster = Latest(followed ?? catalog.Cluster().Id);
        if (!catalog.All.Exists(history => history.Id == cluster) || (catalog.Chosen is { } chosen && Latest(chosen.Cluster) != cluster))
        {
            throw new FormatException($"{folder.Location} follows another cluster, {cluster}");
        }

        await FollowAsync(folder, cluster, cancellation);
        return cluster;

        string Latest(string id) => catalog.Production.HasSuperseded(id) ? catalog.Production.Cluster : id;
    }

    public static async Task FollowAsync(IObjectStore folder, string cluster, CancellationToken cancellation)
    {
        await folder.CreateJsonAsync(OwnerPrefix + cluster, cluster, cancellation);
        foreach (var other in (await ListAsync(folder, cancellation)).Where(each => each != cluster))
        {
            await folder.DeleteAsync(OwnerPrefix + other, cancellation);
        }
    }

    /// <summary>Deletes the copies of the clusters that a production has superseded.</summary>
    public static async Task DropSupersededAsync(IObjectStore folder, Production production, CancellationToken cancellation)
    {
        foreach (var former in (await History.ListIdsAsync(folder, cancellation)).Where(each => production.HasSuperseded(each.Key)))
        {
            await Retention.DeleteClusterAsync(folder, former.Key, cancellation);
        }
    }

    private static ValueTask<List<string>> ListAsync(IObjectStore folder, CancellationToken cancellation) =>
        folder.ListAsync(OwnerPrefix, cancellation).Select(each => each.Name[OwnerPrefix.Length..]).ToListAsync(cancellation);
}
