using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Restoring;

/// <summary>Finds a history's newest destructive operations up to a time.</summary>
internal sealed class DeletionSearch(HistoryReader reader, OperationCatalog operations, long untilUnixMs, int limit)
{
    /// <summary>The writers keep no list of deleted single keys, so only the last objects are searched for them by default.</summary>
    private const int RecentObjects = 50;

    private readonly SortedDictionary<long, Deletion> _found = [];

    /// <param name="sinceUnixMs">If set, the whole log after this time is read.</param>
    /// <param name="cancellation">Ends the search.</param>
    public async Task<List<Deletion>> RunAsync(long? sinceUnixMs, CancellationToken cancellation)
    {
        var store = reader.Store;
        foreach (var each in Enumerable.Reverse(await store.ListAsync(store.Deletions, cancellation)))
        {
            if (_found.Count < limit && HistoryStore.NumbersIn(each.Name) is [_, var lastIndex, var firstUnixMs]
                && firstUnixMs <= untilUnixMs && IsInLog(lastIndex))
            {
                Add(await store.Store.RequireJsonAsync<List<Deletion>>(each.Name, cancellation), sinceUnixMs);
            }
        }

        // Single keys only fill the rest of the list, so that they never hide a deleted topic.
        foreach (var each in Enumerable.Reverse(reader.Log).Take(sinceUnixMs is null ? RecentObjects : int.MaxValue))
        {
            if (_found.Count >= limit || await store.Store.FindIntactAsync(each.Name, cancellation) is not { } bytes)
            {
                break;
            }

            var read = LogObject.Decode(each.Name, bytes);
            if (read.ClockUnixMs < sinceUnixMs)
            {
                break;
            }

            var scan = new EntryScan(operations, withSingleKeys: true);
            scan.Add(read.Entries);
            Add(scan.Deletions, sinceUnixMs);
        }

        return [.. _found.Values];
    }

    private bool IsInLog(long index) => index > reader.Bases.FirstOrDefault()?.Index;

    private void Add(List<Deletion> deletions, long? sinceUnixMs)
    {
        foreach (var each in Enumerable.Reverse(deletions).Where(each => IsInLog(each.Index) && each.Index <= reader.End.Last))
        {
            if (_found.Count < limit && each.UnixMs <= untilUnixMs && each.UnixMs >= (sinceUnixMs ?? 0))
            {
                _found.TryAdd(each.Index, each);
            }
        }
    }
}
