using ActorCluster.Archive.Objects;
using ActorCluster.Backups.Incremental;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Writing;

/// <summary>Deletes what no restore within the window needs. Manifests go first, so an interruption leaves no broken base.</summary>
internal static class Retention
{
    private const int DeletesAtOnce = 8;

    /// <summary>Keeps the newest base before a time, and all that follows it.</summary>
    /// <param name="history">The history.</param>
    /// <param name="archived">The chain's last entry. A base after it cannot be restored yet.</param>
    /// <param name="beforeUnixMs">The start of the window.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <returns>The remaining bases.</returns>
    public static async Task<List<BaseName>> PruneAsync(
        HistoryStore history, long archived, long beforeUnixMs, CancellationToken cancellation)
    {
        var listed = await history.ListAsync(history.Bases, cancellation);
        var bases = listed.ConvertAll(each => BaseName.Parse(each.Name));
        var oldest = bases.FindLastIndex(each => each.WrittenUnixMs <= beforeUnixMs && each.Index <= archived);
        if (oldest < 0)
        {
            return bases;
        }

        HashSet<string> used = [];
        foreach (var kept in listed[oldest..])
        {
            if (await BaseManifest.FindAsync(history.Store, kept.Name, cancellation) is { } manifest)
            {
                used.UnionWith(manifest.Chunks.Select(chunk => history.Chunks + chunk.Name));
            }
            else
            {
                throw new IOException($"{kept.Name} cannot be read. Restore its key, or delete that object");
            }
        }

        await DeleteAsync(history.Store, listed[..oldest], cancellation);

        // A newer chunk may belong to a base that is still being written.
        var chunks = await history.ListAsync(history.Chunks, cancellation);
        var unused = chunks.Where(chunk => chunk.Created < listed[oldest].Created && !used.Contains(chunk.Name));
        await DeleteAsync(history.Store, unused, cancellation);

        var first = bases[oldest].Index;
        var log = history.Store.ListAsync(history.Log, cancellation).TakeWhile(each => HistoryStore.IndexOf(each) <= first);
        await DeleteAsync(history.Store, await log.SkipLast(1).ToListAsync(cancellation), cancellation);
        var deletions = await history.ListAsync(history.Deletions, cancellation);
        await DeleteAsync(history.Store, deletions.Where(each => HistoryStore.NumbersIn(each.Name)[1] <= first), cancellation);
        return bases[oldest..];
    }

    /// <summary>Keeps the history of a deleted or replaced space for one window after the first call.</summary>
    /// <returns>When to call again; null once it is deleted.</returns>
    public static async Task<long?> ExpireAsync(HistoryStore history, long nowUnixMs, long keepMs, CancellationToken cancellation)
    {
        await history.Store.CreateJsonAsync(history.Ended, nowUnixMs, cancellation);
        var dueUnixMs = await history.Store.RequireJsonAsync<long>(history.Ended, cancellation) + keepMs;
        if (nowUnixMs < dueUnixMs)
        {
            return dueUnixMs;
        }

        // A restore of an ancestor needs this history's erasures.
        if (await history.ListAsync(history.Erasures, cancellation) is [_, ..]
            && (await History.ListIdsAsync(history.Store, cancellation)).Any(ids => ids.Intersect(history.History.Ancestors).Any()))
        {
            await DeleteUnderAsync(history.Store, [history.Bases, history.Chunks, history.Log, history.Deletions], cancellation);
            return nowUnixMs + keepMs;
        }

        await DeleteHistoryAsync(history, cancellation);
        return null;
    }

    public static Task DeleteHistoryAsync(HistoryStore history, CancellationToken cancellation) =>
        DeleteUnderAsync(history.Store, [history.Bases, history.Chunks, history.Log, history.Prefix, history.History.Name], cancellation);

    public static Task DeleteClusterAsync(IObjectStore store, string cluster, CancellationToken cancellation) =>
        DeleteUnderAsync(store, [$"{cluster}/", $"{History.Registry}{cluster}/"], cancellation);

    private static async Task DeleteUnderAsync(IObjectStore store, string[] prefixes, CancellationToken cancellation)
    {
        foreach (var prefix in prefixes)
        {
            await DeleteAsync(store, await store.ListAsync(prefix, cancellation).ToListAsync(cancellation), cancellation);
        }
    }

    private static async Task DeleteAsync(IObjectStore store, IEnumerable<StoredObject> objects, CancellationToken cancellation)
    {
        foreach (var some in objects.Chunk(DeletesAtOnce))
        {
            await Task.WhenAll(some.Select(each => store.DeleteAsync(each.Name, cancellation)));
        }
    }
}
