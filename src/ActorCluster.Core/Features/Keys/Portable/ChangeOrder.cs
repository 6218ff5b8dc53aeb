using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Portable;

/// <summary>
/// The order of the changes within each revision that did not write its keys in ascending order. A snapshot lists versions by key, and
/// a watch must see a transaction in the same order at every node. The places of such a revision count from 0 without gaps.
/// <code>
/// record := revision count place…    for each change, by key: its place within the revision
/// </code>
/// </summary>
internal static class ChangeOrder
{
    private static readonly Comparer<KeyVersion> ByKey = Comparer<KeyVersion>.Create((left, right) =>
        left.Key.Span.SequenceCompareTo(right.Key.Span) is var order and not 0 ? order : left.Place.CompareTo(right.Place));

    /// <summary>The numbers of all records.</summary>
    public static IEnumerable<long> Numbers(IStoreReader rows, Revision compacted) =>
        rows.Rows(KeyTables.Unordered, new StoreKey().Number(compacted.Value).Span.ToArray(), [])
            .SelectMany(mark => RecordOf(rows, new Revision(new StoreKeyReader(mark.Key).Number())));

    /// <summary>Moves changes that were loaded in the order of their keys to the places at which they were written.</summary>
    public static void Restore(IStore store, ReadOnlyMemory<byte> records, Revision compacted)
    {
        var versions = new VersionWriter(store);
        for (var reader = new CompactReader(records); !reader.IsAtEnd;)
        {
            var (revision, places) = (new Revision(reader.Number()), reader.NumberList());
            if (places.Order().Where((place, i) => place != i).Any())
            {
                throw new FormatException($"the order of the changes in revision {revision} is damaged");
            }

            // Nested transactions can put and delete one key. Earlier releases kept only the deletion when they compacted there.
            var loaded = store.ScanChanges(new(revision, 0), revision, valuesOf: null);
            if (revision >= compacted && loaded.Count() == places.Length)
            {
                versions.MarkUnordered(revision);
                foreach (var (change, place) in loaded.Zip(places))
                {
                    Move(store, versions, change.Version.Position, place);
                }
            }
        }
    }

    /// <summary>Merges the ascending runs of a revision. Each operation makes at most one, however many keys it deletes.</summary>
    private static IEnumerable<long> RecordOf(IStoreReader rows, Revision revision)
    {
        var heads = new PriorityQueue<long, KeyVersion>(ByKey);
        HashSet<long> runEnds = [];
        KeyVersion? last = null;
        foreach (var (version, _) in rows.ScanChanges(new(revision, 0), revision, valuesOf: null))
        {
            if (last is null || ByKey.Compare(last.Value, version) > 0)
            {
                heads.Enqueue(version.Place, version);
                runEnds.Add(version.Place - 1);
            }

            last = version;
        }

        runEnds.Add(last!.Value.Place);
        yield return revision.Value;
        yield return last.Value.Place + 1;
        while (heads.TryDequeue(out var place, out _))
        {
            yield return place;
            if (!runEnds.Contains(place))
            {
                heads.Enqueue(place + 1, rows.FindChange(new(revision, place + 1))!.Value.Version);
            }
        }
    }

    private static void Move(IStore store, VersionWriter versions, ChangePosition from, long place)
    {
        var (version, previous) = store.FindChange(from)!.Value;
        var moved = version with { Place = place, Until = versions.RemovePast(version.Key, from)?.Until ?? KeyVersion.Never };
        store.Delete(KeyTables.Changes, new StoreKey().At(from));
        versions.WriteChange(moved, previous);
        versions.WriteIndex(moved);
        if (moved.Until != KeyVersion.Never && !moved.Pair.IsDeletion)
        {
            var key = KeyRange.Single(version.Key);
            var next = store.ScanPast(key, from).Concat(store.ScanLive(key)).First();
            versions.WriteChange(next with { Pair = store.LoadValue(next) }, moved.Position);
        }
    }
}
