using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;

namespace ActorCluster.Archive.Succession;

/// <summary>Ends production. The record changes before the seals, so a standby that meets a seal can read the reason.</summary>
internal static class ProductionSwitch
{
    /// <summary>Ends production and the catalog's cluster, for a restore of that cluster. A repeat changes nothing.</summary>
    public static async Task<Takeover> ToRestoreAsync(ArchiveCatalog catalog, bool isPromotion, CancellationToken cancellation)
    {
        var source = catalog.Cluster().Id;
        var replaced = catalog.Production.IsOrWas(source) ? catalog.Production.Cluster : source;
        string[] ending = catalog.Production.IsKnown ? [catalog.Production.Cluster, source] : [source];
        await EndAsync(catalog, replaced, ending, isPromotion ? ending : [], cancellation);
        return new(replaced, source);
    }

    /// <summary>Makes the catalog's cluster production as it is, and all other copies drills.</summary>
    /// <exception cref="FormatException">It has ended, or cannot be restored yet.</exception>
    public static async Task ToRunningAsync(ArchiveCatalog catalog, CancellationToken cancellation)
    {
        var cluster = catalog.Cluster();
        if (catalog.Production.Cluster != cluster.Id)
        {
            await RequireRunnableAsync(catalog, cluster, cancellation);
            await EndAsync(catalog, cluster.Id, PredecessorsIn(catalog), promoted: [], cancellation);
        }

        await Rivals.DismissAsync(catalog, cluster.Id, cancellation);
    }

    /// <summary>The clusters that <see cref="ToRunningAsync"/> ends. Without a record, those from which the cluster was restored.</summary>
    public static string[] PredecessorsIn(ArchiveCatalog catalog)
    {
        var cluster = catalog.Cluster();
        var earlier = catalog.Production.IsKnown ? [catalog.Production.Cluster] : cluster.Ancestors;
        return [.. earlier.Where(id => id != cluster.Id)];
    }

    private static async Task RequireRunnableAsync(ArchiveCatalog catalog, History cluster, CancellationToken cancellation)
    {
        var reader = await catalog.OpenAsync(cluster, cancellation);
        if (catalog.Production.Ended.Contains(cluster.Id) || reader.End.Kind == LogObjectKind.Seal)
        {
            throw new FormatException($"cluster {cluster.Id} has ended for good: use 'archive restore --production'");
        }

        if (!reader.IsRestorable)
        {
            throw new FormatException($"cluster {cluster.Id} cannot be restored yet: wait for its first base");
        }
    }

    private static async Task EndAsync(
        ArchiveCatalog catalog, string next, string[] ending, string[] promoted, CancellationToken cancellation)
    {
        await Production.ChangeAsync(catalog.Store, Change, cancellation);
        foreach (var ended in catalog.All.Where(history => history.IsDefault && ending.Contains(history.Id)))
        {
            await Promotion.SealClusterAsync(catalog.Store, ended, cancellation);
        }

        Production? Change(Production current)
        {
            if (current.Cluster != next && current.Cluster != catalog.Production.Cluster)
            {
                throw new IOException($"cluster {current.Cluster} has become production meanwhile");
            }

            var isDone = current.Cluster == next && ending.All(current.Ended.Contains) && promoted.All(current.Promoted.Contains);
            return isDone ? null : new(0, next, [.. current.Ended.Union(ending)], [.. current.Promoted.Union(promoted)], KeyId: "");
        }
    }
}
