using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>
/// Every page of a listing says how many keys are left, and counting them anew would make the listing quadratic. So a count is derived
/// from a recent one, by the changes since and the keys between the two ranges' bounds. Safe for use by many threads at once.
/// </summary>
internal sealed class RangeCounts
{
    private const int MaxKnown = 256;
    private const int FewKeys = 64;

    /// <summary>Bounds the memory that very long keys can take here.</summary>
    private const int MaxBoundBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly List<Known> _known = [];

    /// <summary>Counts and derives in turn, so it costs at most twice as much as the cheaper way.</summary>
    /// <param name="reader">The keys.</param>
    /// <param name="keys">The range.</param>
    /// <param name="at">The revision.</param>
    /// <param name="seen">How many keys the caller has taken from <paramref name="rest"/>.</param>
    /// <param name="rest">A scan of the range.</param>
    public long Count(KeyReader reader, KeyRange keys, Revision at, long seen, IEnumerator<KeyVersion> rest)
    {
        var known = keys.IsSingle ? null : Nearest(reader, keys, at);
        using var differences = known is null ? null : Differences(reader, known, keys, at).GetEnumerator();
        for (var derived = known?.Count ?? 0; rest.MoveNext(); seen++, derived += differences?.Current ?? 0)
        {
            if (differences?.MoveNext() == false)
            {
                seen = derived;
                break;
            }
        }

        Remember(reader, keys, at, seen);
        return seen;
    }

    public void Remember(KeyReader reader, KeyRange keys, Revision at, long count)
    {
        if (count <= FewKeys || !reader.IsSealed)
        {
            return;
        }

        lock (_gate)
        {
            _known.RemoveAll(known => AreEqual(known.Keys.Key, keys.Key) && AreEqual(known.Keys.End, keys.End));
            while (_known.Count >= MaxKnown || _known.Sum(known => known.Keys.Key.Length + known.Keys.End.Length) > MaxBoundBytes)
            {
                _known.RemoveAt(0);
            }

            _known.Add(new(new(keys.Key.ToArray(), keys.End.ToArray()), at, count));
        }
    }

    private static bool AreEqual(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceEqual(right.Span);

    /// <summary>Whether a range is the other one, or is left of it when keys are cut from one end.</summary>
    private static bool IsRestOf(KeyRange whole, KeyRange rest) => AreEqual(whole.End, rest.End)
        ? whole.Contains(rest.Key.Span)
        : AreEqual(whole.Key, rest.Key) && !rest.IsOpenEnded && whole.Contains(rest.End.Span);

    /// <summary>One number for each row that it reads. Their sum turns the known count into the wanted one.</summary>
    private static IEnumerable<int> Differences(KeyReader reader, Known known, KeyRange keys, Revision at)
    {
        var (after, through, sign) = known.At <= at ? (known.At, at, 1) : (at, known.At, -1);
        var changes = reader.Rows.ScanChanges(new(after.Next, 0), through, valuesOf: null).Select(change =>
            !known.Keys.Contains(change.Version.Key.Span) ? 0 : change.Version.Pair.Version switch { 0 => -sign, 1 => sign, _ => 0 });
        var cutOff = !AreEqual(known.Keys.Key, keys.Key) ? reader.Scan(known.Keys with { End = keys.Key }, at)
            : !AreEqual(known.Keys.End, keys.End) ? reader.Scan(known.Keys with { Key = keys.End }, at)
            : [];
        return changes.Concat(cutOff.Select(_ => -1));
    }

    private Known? Nearest(KeyReader reader, KeyRange keys, Revision at)
    {
        lock (_gate)
        {
            return _known.Where(known => reader.Check(known.At) is null && IsRestOf(known.Keys, keys))
                .MinBy(known => known.Count + (2 * Math.Abs(known.At.Value - at.Value)));
        }
    }

    private sealed record Known(KeyRange Keys, Revision At, long Count);
}
