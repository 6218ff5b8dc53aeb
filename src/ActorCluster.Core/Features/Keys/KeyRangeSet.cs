using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys;

/// <summary>The union of ranges of keys. Adding a range and looking up a key take logarithmic time.</summary>
internal sealed class KeyRangeSet
{
    /// <summary>Ranges that overlap count as equal. No two in the set do.</summary>
    private static readonly Comparer<KeyRange> s_order =
        Comparer<KeyRange>.Create((left, right) => EndsBefore(left, right) ? -1 : EndsBefore(right, left) ? 1 : 0);

    private readonly SortedSet<KeyRange> _ranges = new(s_order);

    public IEnumerable<KeyRange> Ranges => _ranges;

    /// <param name="keys">A range with an end, which may be open.</param>
    public void Add(KeyRange keys)
    {
        if (!keys.Contains(keys.Key.Span))
        {
            return;
        }

        while (_ranges.TryGetValue(keys, out var other))
        {
            _ranges.Remove(other);
            var first = other.Key.Span.SequenceCompareTo(keys.Key.Span) < 0 ? other : keys;
            var last = other.IsOpenEnded || !keys.IsBeforeEnd(other.End.Span) ? other : keys;
            keys = new KeyRange(first.Key, last.End);
        }

        _ranges.Add(keys);
    }

    public bool Contains(ReadOnlyMemory<byte> key) => _ranges.Contains(KeyRange.Single(key));

    private static bool EndsBefore(KeyRange left, KeyRange right) =>
        left.IsSingle ? left.Key.Span.SequenceCompareTo(right.Key.Span) < 0 : !left.IsBeforeEnd(right.Key.Span);
}
