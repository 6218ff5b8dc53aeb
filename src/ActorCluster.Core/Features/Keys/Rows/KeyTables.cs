using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>
/// The tables of keys and leases. Each value is stored once, in a table that grows at its end. The indexes hold only numbers.
/// <code>
/// Changes    revision place      → previous-revision previous-place key entry value
/// Live       key                 → entry          the keys that exist now
/// Past       key revision place  → entry until    replaced versions, and deletions
/// Unordered  revision            →                revisions that did not write their keys in ascending order
/// Leases     id                  → ttl stamp
/// LeaseKeys  id key              →
/// Progress   0                   → the counters of <see cref="Compaction"/>, as of the last checkpoint
/// entry := mod-revision create-revision version lease place value-length
/// </code>
/// </summary>
internal static class KeyTables
{
    public static readonly Table Changes = new(1);
    public static readonly Table Live = new(2);
    public static readonly Table Past = new(3);
    public static readonly Table Unordered = new(4);
    public static readonly Table Leases = new(5);
    public static readonly Table LeaseKeys = new(6);
    public static readonly Table Progress = new(7);

    public static StoreKey At(this StoreKey key, ChangePosition position) => key.Number(position.Revision.Value).Number(position.Place);

    public static void WriteEntry(ref CompactWriter writer, in KeyVersion version)
    {
        writer.Number(version.Pair.ModRevision.Value);
        writer.Number(version.Pair.CreateRevision.Value);
        writer.Number(version.Pair.Version);
        writer.Number(version.Pair.Lease);
        writer.Number(version.Place);
        writer.Number(version.ValueLength);
    }

    public static KeyVersion ReadLive(ReadOnlyMemory<byte> key, ReadOnlySpan<byte> row) => ReadEntry(key, ref row, withValue: false);

    public static KeyVersion ReadPast(ReadOnlyMemory<byte> key, ReadOnlySpan<byte> row) =>
        ReadEntry(key, ref row, withValue: false) with { Until = new(Number(ref row)) };

    /// <param name="row">A row of <see cref="Changes"/>.</param>
    /// <param name="valuesOf">The keys whose values are copied; null for none.</param>
    public static ChangeRow ReadChange(ReadOnlySpan<byte> row, KeyRange? valuesOf)
    {
        var previous = new ChangePosition(new(Number(ref row)), Number(ref row));
        var keyLength = (int)Number(ref row);
        var key = row[..keyLength].ToArray();
        row = row[keyLength..];
        return new(ReadEntry(key, ref row, valuesOf?.Contains(key) == true), previous == default ? null : previous);
    }

    /// <summary>The change at a position; null if it is compacted.</summary>
    public static ChangeRow? FindChange(this IStoreReader rows, ChangePosition position) =>
        rows.Get(Changes, new StoreKey().At(position)) is { } row ? ReadChange(row, KeyRange.From(default)) : null;

    public static IEnumerable<ChangeRow> ScanChanges(this IStoreReader rows, ChangePosition from, Revision through, KeyRange? valuesOf)
    {
        if (from.Revision > through)
        {
            yield break;
        }

        using var cursor = rows.Scan(Changes, new StoreKey().At(from), new StoreKey().Number(through.Next.Value));
        while (cursor.MoveNext())
        {
            yield return ReadChange(cursor.Value, valuesOf);
        }
    }

    /// <summary>The version with its value, which is the end of its row.</summary>
    public static KeyValue LoadValue(this IStoreReader rows, in KeyVersion version)
    {
        if (version.HasValue)
        {
            return version.Pair;
        }

        var row = rows.Get(Changes, new StoreKey().At(version.Position))
            ?? throw new IOException($"the store lacks a value of revision {version.Pair.ModRevision}");
        return version.Pair with { Value = row.AsMemory(row.Length - version.ValueLength) };
    }

    private static KeyVersion ReadEntry(ReadOnlyMemory<byte> key, ref ReadOnlySpan<byte> row, bool withValue)
    {
        var (mod, create, version, lease) = (Number(ref row), Number(ref row), Number(ref row), Number(ref row));
        var (place, valueLength) = (Number(ref row), (int)Number(ref row));
        return new(new KeyValue(key, new(create), new(mod), version, withValue ? row.ToArray() : null, lease), place, valueLength);
    }

    /// <summary>Reads a varint. <see cref="CompactReader"/> would need a copy of the cursor's row.</summary>
    private static long Number(ref ReadOnlySpan<byte> row)
    {
        var (value, length) = (0L, 0);
        do
        {
            value |= (row[length] & 0x7fL) << (7 * length);
        }
        while (row[length++] >= 0x80);

        row = row[length..];
        return value;
    }
}
