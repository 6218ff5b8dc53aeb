using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>The keys that a read returns, without their values. Enumerating many of them reads the rows again.</summary>
internal readonly record struct RangePage(IEnumerable<KeyVersion> Versions, bool More, long Count);

/// <summary>Reads a range of keys as they were at one revision.</summary>
internal static class RangeReader
{
    private const int MaxKeptBytes = 1 << 20;

    /// <summary>Returns <see cref="AnswerRoom.Omitted"/> if the room is exceeded.</summary>
    public static RangeResult Read(KeyReader keys, ReadRange read, AnswerRoom room) =>
        room.IsExceeded ? AnswerRoom.Omitted : Load(keys, read, Select(keys, read, room), room);

    /// <summary>Only sorting needs room. If that is exceeded, the page is empty.</summary>
    public static RangePage Select(KeyReader keys, ReadRange read, AnswerRoom room)
    {
        var at = keys.Resolve(read.Revision);
        var isDescending = read.SortOrder == SortOrder.Descending;
        var isByKey = read.SortTarget == SortTarget.Key;
        var isBackwards = isByKey && isDescending && at == keys.Revision && !read.Keys.IsSingle;
        var all = isBackwards ? keys.Rows.ScanLive(read.Keys, isDescending: true) : keys.Scan(read.Keys, at);
        if (read.CountOnly)
        {
            using var scan = all.GetEnumerator();
            return new([], More: false, keys.Counts.Count(keys, read.Keys, at, 0, scan));
        }

        return isByKey && isDescending == isBackwards ? InOrder(keys, read, all) : Sorted(keys, read, all, room);
    }

    public static RangeResult Load(KeyReader keys, ReadRange read, RangePage page, AnswerRoom room) =>
        !room.IsExceeded && page.Versions.All(version => room.TryTake(version, read.KeysOnly))
            ? new([.. page.Versions.Select(version => PairOf(keys, read, version))], page.More, page.Count)
            : AnswerRoom.Omitted;

    public static KeyValue PairOf(KeyReader keys, ReadRange read, in KeyVersion version) =>
        !read.KeysOnly ? keys.Load(version, caches: read.Keys.IsSingle)
        : version.Pair.Value.IsEmpty ? version.Pair
        : version.Pair with { Value = default };

    /// <summary>Answers a read of one key without the store; null if the cache cannot.</summary>
    public static RangeResult? ReadHot(KeyReader keys, ReadRange read)
    {
        if (!read.Keys.IsSingle || keys.Hot.Find(read.Keys.Key, promotes: true) is not { HasValue: true } hot
            || hot.Pair.ModRevision > keys.Resolve(read.Revision))
        {
            return null;
        }

        var isReturned = !hot.Pair.IsDeletion && !read.CountOnly && IsWithinBounds(read, hot.Pair);
        return new(isReturned ? [PairOf(keys, read, hot)] : [], More: false, hot.Pair.IsDeletion ? 0 : 1);
    }

    private static RangePage InOrder(KeyReader keys, ReadRange read, IEnumerable<KeyVersion> all)
    {
        List<KeyVersion> kept = [];
        var (seen, taken, bytes, more) = (0L, 0, 0L, false);
        var last = (Key: ReadOnlyMemory<byte>.Empty, Seen: 0L);
        using var scan = all.GetEnumerator();
        while (!more && scan.MoveNext())
        {
            seen++;
            var isWanted = IsWithinBounds(read, scan.Current.Pair);
            more = isWanted && read.Limit > 0 && taken == read.Limit;
            if (isWanted && !more)
            {
                (last, taken, bytes) = ((scan.Current.Key, seen), taken + 1, bytes + scan.Current.Pair.Bytes);
                if (bytes <= MaxKeptBytes)
                {
                    kept.Add(scan.Current);
                }
            }
        }

        if (more && !read.SkipsCount)
        {
            var at = keys.Resolve(read.Revision);
            var isBackwards = read.SortOrder == SortOrder.Descending;
            var rest = isBackwards ? read.Keys with { End = last.Key } : read.Keys with { Key = KeyIndex.After(last.Key) };
            seen = keys.Counts.Count(keys, read.Keys, at, seen, scan);
            keys.Counts.Remember(keys, rest, at, seen - last.Seen);
        }

        return new(kept.Count == taken ? kept : all.Where(version => IsWithinBounds(read, version.Pair)).Take(taken), more, seen);
    }

    /// <summary>Holds no more keys than the limit.</summary>
    private static RangePage Sorted(KeyReader keys, ReadRange read, IEnumerable<KeyVersion> all, AnswerRoom room)
    {
        // As etcd has it: with a sort target and no order the limit cuts first, one key after it, and what is left is sorted.
        var cutsFirst = read.SortOrder == SortOrder.None && !HasBounds(read);
        var best = new PriorityQueue<KeyVersion, KeyValue>(Comparer<KeyValue>.Create((left, right) => Compare(read, right, left)));
        var (seen, bytes, more) = (0L, 0L, false);
        using var scan = all.GetEnumerator();
        for (; !(more && cutsFirst) && scan.MoveNext(); seen++)
        {
            if (IsWithinBounds(read, scan.Current.Pair))
            {
                var version = read.SortTarget == SortTarget.Value ? scan.Current with { Pair = keys.Load(scan.Current) } : scan.Current;
                best.Enqueue(version, version.Pair);
                more = read.Limit > 0 && best.Count > read.Limit;
                bytes += version.Pair.Bytes - (more ? best.Dequeue().Pair.Bytes : 0);
                if (best.Count > 1 && !room.TryBorrow(bytes))
                {
                    return new([], More: true, 0);
                }
            }
        }

        var sorted = new KeyVersion[best.Count];
        while (best.TryDequeue(out var worst, out _))
        {
            sorted[best.Count] = worst;
        }

        var countsRest = more && cutsFirst && !read.SkipsCount;
        return new(sorted, more, countsRest ? keys.Counts.Count(keys, read.Keys, keys.Resolve(read.Revision), seen, scan) : seen);
    }

    private static bool HasBounds(ReadRange read) =>
        read.MinModRevision.Value != 0 || read.MaxModRevision.Value != 0
        || read.MinCreateRevision.Value != 0 || read.MaxCreateRevision.Value != 0;

    private static bool IsWithinBounds(ReadRange read, KeyValue version) =>
        version.ModRevision >= read.MinModRevision
        && (read.MaxModRevision.Value == 0 || version.ModRevision <= read.MaxModRevision)
        && version.CreateRevision >= read.MinCreateRevision
        && (read.MaxCreateRevision.Value == 0 || version.CreateRevision <= read.MaxCreateRevision);

    /// <summary>What is equal stays in key order.</summary>
    private static int Compare(ReadRange read, KeyValue left, KeyValue right)
    {
        var order = read.SortTarget switch
        {
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.CreateRevision => left.CreateRevision.CompareTo(right.CreateRevision),
            SortTarget.ModRevision => left.ModRevision.CompareTo(right.ModRevision),
            SortTarget.Value => left.Value.Span.SequenceCompareTo(right.Value.Span),
            _ => left.Key.Span.SequenceCompareTo(right.Key.Span),
        };
        return order == 0 ? left.Key.Span.SequenceCompareTo(right.Key.Span) : read.SortOrder == SortOrder.Descending ? -order : order;
    }
}
