using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>Finds versions by key, without their values.</summary>
internal static class KeyIndex
{
    /// <summary>After so many versions of one key, a seek is cheaper than further steps.</summary>
    private const int StepsPerSeek = 32;

    /// <summary>The past is scanned beside so many live keys at a time, so that a page never pays for the rows after it.</summary>
    private const int LiveKeysAtOnce = 64;

    /// <summary>The lowest key above a key.</summary>
    public static byte[] After(ReadOnlyMemory<byte> key) => [.. key.Span, 0];

    public static KeyVersion? FindLive(this IStoreReader rows, ReadOnlyMemory<byte> key) =>
        rows.Get(KeyTables.Live, key.Span) is { } row ? KeyTables.ReadLive(key, row) : null;

    /// <summary>The replaced version that was visible at a revision.</summary>
    public static KeyVersion? FindPast(this IStoreReader rows, ReadOnlyMemory<byte> key, Revision at)
    {
        var end = new StoreKey().Bytes(key.Span).Number(at.Next.Value);
        using var cursor = rows.Scan(KeyTables.Past, end.Span[..^sizeof(long)], end, isDescending: true);
        return cursor.MoveNext() && KeyTables.ReadPast(key, cursor.Value) is var found && found.IsVisibleAt(at) ? found : null;
    }

    public static IEnumerable<KeyVersion> ScanLive(this IStoreReader rows, KeyRange keys, bool isDescending = false)
    {
        if (!keys.Contains(keys.Key.Span))
        {
            yield break;
        }

        using var cursor = rows.Scan(KeyTables.Live, keys.Key.Span, EndOf(keys).Span, isDescending);
        while (cursor.MoveNext())
        {
            yield return KeyTables.ReadLive(cursor.Key.ToArray(), cursor.Value);
        }
    }

    /// <summary>The replaced versions and deletions of a range. Those of its first key begin at <paramref name="from"/>.</summary>
    public static IEnumerable<KeyVersion> ScanPast(this IStoreReader rows, KeyRange keys, ChangePosition from = default)
    {
        if (!keys.Contains(keys.Key.Span))
        {
            yield break;
        }

        var end = keys.IsOpenEnded ? new StoreKey() : new StoreKey().Bytes(EndOf(keys).Span);
        using var cursor = rows.Scan(KeyTables.Past, new StoreKey().Bytes(keys.Key.Span).At(from), end);
        while (cursor.MoveNext())
        {
            yield return KeyTables.ReadPast(new StoreKeyReader(cursor.Key).Bytes(), cursor.Value);
        }
    }

    /// <summary>All stored versions, by key and then oldest first. Some may be compacted.</summary>
    public static IEnumerable<KeyVersion> ScanVersions(this IStoreReader rows) =>
        Merge(rows.ScanPast(KeyRange.Prefix(default)), rows.ScanLive(KeyRange.Prefix(default)));

    /// <summary>The keys of a range with an end, as they were at a revision.</summary>
    public static IEnumerable<KeyVersion> ScanAt(this IStoreReader rows, KeyRange keys, Revision at)
    {
        var rest = keys;
        foreach (var live in rows.ScanLive(keys).Chunk(LiveKeysAtOnce).Append([]))
        {
            var part = live is [.., var last] ? rest with { End = After(last.Key) } : rest;
            foreach (var version in Merge(VisiblePast(rows, part, at), live.Where(version => version.IsVisibleAt(at))))
            {
                yield return version;
            }

            rest = rest with { Key = part.End };
        }
    }

    private static ReadOnlyMemory<byte> EndOf(KeyRange keys) => keys.IsSingle ? After(keys.Key) : keys.IsOpenEnded ? default : keys.End;

    private static IEnumerable<KeyVersion> VisiblePast(IStoreReader rows, KeyRange keys, Revision at)
    {
        for (var isCut = true; isCut;)
        {
            var (key, steps) = (ReadOnlyMemory<byte>.Empty, 0);
            isCut = false;
            foreach (var version in rows.ScanPast(keys))
            {
                (key, steps) = (version.Key, version.Key.Span.SequenceEqual(key.Span) ? steps + 1 : 0);
                isCut = steps == StepsPerSeek;
                if ((isCut && version.Until <= at ? rows.FindPast(key, at) : version) is { } found && found.IsVisibleAt(at))
                {
                    yield return found;
                }

                if (isCut)
                {
                    keys = keys with { Key = After(key) };
                    break;
                }
            }
        }
    }

    private static IEnumerable<KeyVersion> Merge(IEnumerable<KeyVersion> past, IEnumerable<KeyVersion> live)
    {
        using var older = past.GetEnumerator();
        var hasOlder = older.MoveNext();
        foreach (var version in live)
        {
            for (; hasOlder && older.Current.Key.Span.SequenceCompareTo(version.Key.Span) <= 0; hasOlder = older.MoveNext())
            {
                yield return older.Current;
            }

            yield return version;
        }

        for (; hasOlder; hasOlder = older.MoveNext())
        {
            yield return older.Current;
        }
    }
}
