using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;

namespace ActorCluster.Archive.Succession;

/// <summary>
/// Finds a copy that may have replaced a cluster although nobody has said so: it has run without a pause, and has written later. Only an
/// operator can tell that from a drill beside an idle cluster.
/// </summary>
internal static class Rivals
{
    /// <returns>A message for the operator; null if there is no such copy.</returns>
    public static async Task<string?> FindAsync(ArchiveCatalog catalog, string cluster, CancellationToken cancellation)
    {
        long? ownUnixMs = null;
        foreach (var copy in CopiesBeside(catalog, cluster))
        {
            var store = new HistoryStore(catalog.Store, copy);
            if (await store.ListAsync(store.Resumed, cancellation) is [])
            {
                continue;
            }

            ownUnixMs ??= await LastWriteAsync(catalog, cluster, cancellation);
            if (await LastWriteAsync(catalog, copy.Id, cancellation) > ownUnixMs)
            {
                return $"cluster {copy.Id} has run without a pause, and has later writes than {cluster}. "
                    + $"Run 'archive set-production' with --history {copy.Id} if it is the real production, or {cluster} if it is a drill";
            }
        }

        return null;
    }

    /// <summary>Records an operator's word that the other clusters are drills. One that starts again can become a rival again.</summary>
    public static async Task DismissAsync(ArchiveCatalog catalog, string cluster, CancellationToken cancellation)
    {
        foreach (var copy in CopiesBeside(catalog, cluster))
        {
            await catalog.Store.DeleteAsync(new HistoryStore(catalog.Store, copy).Resumed, cancellation);
        }
    }

    private static IEnumerable<History> CopiesBeside(ArchiveCatalog catalog, string cluster) =>
        catalog.All.Where(each => each.IsDefault && each.Id != cluster && !catalog.Production.IsOrWas(each.Id));

    private static async Task<long> LastWriteAsync(ArchiveCatalog catalog, string cluster, CancellationToken cancellation)
    {
        var lastUnixMs = 0L;
        foreach (var history in catalog.All.Where(each => each.Cluster == cluster))
        {
            try
            {
                lastUnixMs = Math.Max(lastUnixMs, (await catalog.OpenAsync(history, cancellation)).End.ClockUnixMs);
            }
            catch (Exception cause) when (History.IsUnreadable(cause))
            {
                lastUnixMs = Math.Max(lastUnixMs, history.OpenedUnixMs);
            }
        }

        return lastUnixMs;
    }
}
