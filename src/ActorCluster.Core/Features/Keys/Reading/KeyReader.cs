using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>Reads keys through the caches: from the store on the applying thread, or from a snapshot on any thread.</summary>
/// <param name="Rows">The store or a snapshot.</param>
/// <param name="Hot">The store's cache, which may be ahead of a snapshot.</param>
/// <param name="Counts">The counts of recent listings.</param>
/// <param name="Revision">The newest revision in the rows.</param>
/// <param name="Compacted">The oldest revision that can be read.</param>
/// <param name="IsSealed">False while a command can still add to the newest revision.</param>
internal readonly record struct KeyReader(
    IStoreReader Rows, HotKeys Hot, RangeCounts Counts, Revision Revision, Revision Compacted, bool IsSealed)
{
    public Rejection? Check(Revision at) =>
        at > Revision ? KvRules.FutureRevision : at > Revision.Newest && at < Compacted ? KvRules.Compacted : null;

    public Revision Resolve(Revision at) => at > Revision.Newest ? at : Revision;

    /// <summary>The version that was visible at a revision.</summary>
    public KeyVersion? Find(ReadOnlyMemory<byte> key, Revision at)
    {
        if (Hot.Find(key, promotes: true) is not { } newest || newest.Pair.ModRevision > Revision)
        {
            // A copy, because the cache would otherwise keep the caller's whole buffer.
            key = key.ToArray();
            newest = Rows.FindLive(key) ?? new KeyVersion(KeyValue.Deletion(key, Revision), 0, 0);
            Hot.Offer(newest, Revision);
        }

        return newest.Pair.ModRevision > at ? Rows.FindPast(key, at) : newest.Pair.IsDeletion ? null : newest;
    }

    /// <summary>The keys of a range as they were at a revision, in ascending order.</summary>
    public IEnumerable<KeyVersion> Scan(KeyRange keys, Revision at) =>
        keys.IsSingle ? Find(keys.Key, at) is { } only ? [only] : []
        : at == Revision ? Rows.ScanLive(keys)
        : Rows.ScanAt(keys, at);

    /// <summary>The version with its value.</summary>
    public KeyValue Load(in KeyVersion version, bool caches = false)
    {
        if (version.HasValue)
        {
            return version.Pair;
        }

        if (Hot.Find(version.Key, promotes: false) is { HasValue: true, Pair.IsDeletion: false } hot && hot.Position == version.Position)
        {
            return hot.Pair;
        }

        var pair = Rows.LoadValue(version);
        if (caches && version.Until == KeyVersion.Never)
        {
            Hot.Offer(version with { Pair = pair }, Revision);
        }

        return pair;
    }

    /// <summary>Every version that a read up to a revision can see, by key and then oldest first.</summary>
    public IEnumerable<KeyValue> Versions(Revision through)
    {
        var (rows, compacted) = (Rows, Compacted);
        return rows.ScanVersions().Where(each => each.Until > compacted && each.Pair.ModRevision <= through)
            .Select(each => rows.LoadValue(each));
    }
}
