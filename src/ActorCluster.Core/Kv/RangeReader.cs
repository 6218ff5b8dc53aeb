namespace ActorCluster.Core.Kv;

/// <summary>Reads a range of keys as they were at one revision.</summary>
internal static class RangeReader
{
    /// <param name="keys">All keys.</param>
    /// <param name="read">What to read.</param>
    /// <param name="pages">Counts of earlier pages, for a read that names its revision; null to count anew.</param>
    /// <param name="present">The revision that the tree shows, unless a command is changing it.</param>
    /// <param name="room">For the keys; null: there is no limit.</param>
    public static RangeResult Read(
        KeyTree keys, ReadRange read, PageCounts? pages = null, Revision? present = null, AnswerRoom? room = null)
    {
        var isLive = !read.Keys.IsSingle && (read.Revision <= Revision.Newest || read.Revision == present);
        var backwards = isLive && read is { SortTarget: SortTarget.Key, SortOrder: SortOrder.Descending };
        long? known = isLive && !read.SkipsCount ? keys.CountLive(read.Keys) : null;
        if (read.CountOnly && known is { } all)
        {
            return new RangeResult([], false, all);
        }

        // Without an order of its own or bounds, what comes after the limit need only be counted.
        var inKeyOrder = backwards || (read.SortTarget == SortTarget.Key && read.SortOrder != SortOrder.Descending);

        // As etcd has it: with a sort target and no order the limit cuts first, one key after it, and what is left is sorted.
        var takeAll = read.Limit <= 0 || (!inKeyOrder && read.SortOrder != SortOrder.None) || HasBounds(read);
        var found = new List<KeyValue>();
        var count = 0L;
        KeyHistory? cutAt = null;
        foreach (var history in isLive ? keys.WalkLive(read.Keys, backwards) : keys.Walk(read.Keys))
        {
            if (history.At(read.Revision) is not { } version)
                continue;
            count++;
            if (!read.CountOnly && (takeAll || found.Count <= read.Limit) && IsWithinBounds(read, version))
                found.Add(version);
            if (count == 1 && !takeAll)
                known ??= pages?.Find(history, read);
            if (count - 1 == read.Limit && !takeAll)
                cutAt = history;
            if (cutAt is not null && (known is not null || read.SkipsCount))
                break;
        }

        count = known ?? count;
        if (cutAt is not null && !read.SkipsCount && !backwards)
            pages?.Remember(cutAt, read, count - read.Limit);
        if (read.CountOnly)
            return new RangeResult([], false, count);
        if (!inKeyOrder)
            found = Sort(read, found);
        var more = read.Limit > 0 && found.Count > read.Limit;
        if (more)
            found.RemoveRange((int)read.Limit, found.Count - (int)read.Limit);
        if (room is not null && !AllFit(found, read.KeysOnly, room))
            return AnswerRoom.Omitted;
        return new RangeResult(read.KeysOnly ? found.ConvertAll(pair => pair with { Value = default }) : found, more, count);
    }

    private static bool AllFit(List<KeyValue> found, bool keysOnly, AnswerRoom room) =>
        found.TrueForAll(pair => room.TryTake(pair, keysOnly));

    private static bool HasBounds(ReadRange read) =>
        read.MinModRevision.Value != 0 || read.MaxModRevision.Value != 0
        || read.MinCreateRevision.Value != 0 || read.MaxCreateRevision.Value != 0;

    private static bool IsWithinBounds(ReadRange read, KeyValue version) =>
        version.ModRevision >= read.MinModRevision
        && (read.MaxModRevision.Value == 0 || version.ModRevision <= read.MaxModRevision)
        && version.CreateRevision >= read.MinCreateRevision
        && (read.MaxCreateRevision.Value == 0 || version.CreateRevision <= read.MaxCreateRevision);

    /// <summary>Sorts as far as the limit needs; what is equal stays in key order.</summary>
    private static List<KeyValue> Sort(ReadRange read, List<KeyValue> found)
    {
        var sign = read.SortOrder == SortOrder.Descending ? -1 : 1;
        var order = Comparer<KeyValue>.Create((a, b) => sign * (read.SortTarget switch
        {
            SortTarget.Version => a.Version.CompareTo(b.Version),
            SortTarget.CreateRevision => a.CreateRevision.CompareTo(b.CreateRevision),
            SortTarget.ModRevision => a.ModRevision.CompareTo(b.ModRevision),
            SortTarget.Value => a.Value.Span.SequenceCompareTo(b.Value.Span),
            _ => a.Key.Span.SequenceCompareTo(b.Key.Span),
        }));
        return [.. found.Order(order).Take(read.Limit is > 0 and < int.MaxValue ? (int)read.Limit + 1 : int.MaxValue)];
    }
}
