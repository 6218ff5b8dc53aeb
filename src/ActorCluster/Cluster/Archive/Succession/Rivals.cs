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
        foreach (var copy in catalog.All.Where(each => each.IsDefault && each.Id != cluster && !catalog.Production.IsOrWas(each.Id)))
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
                    + $"If it is the real production, run 'archive set-production' with --history {copy.Id}";
            }
        }

        return null;
    }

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
