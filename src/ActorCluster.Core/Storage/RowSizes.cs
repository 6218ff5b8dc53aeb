namespace ActorCluster.Core.Storage;

/// <summary>What rows count for a space's quota. The size is the same in each engine, and does not depend on compression.</summary>
internal static class RowSizes
{
    private const int OverheadBytes = 16;

    /// <summary>The tables up to this one hold the versions of keys.</summary>
    private const int LastOfKeys = 4;

    /// <summary>
    /// The keys count their versions themselves, which spares each put a read. The audit trail has its own limits, and a tenant cannot
    /// delete it. Every other table counts, also a new one.
    /// </summary>
    public static bool Counts(Table table) => table.Number is > LastOfKeys and (< Table.FirstOfAudit or > Table.LastOfAudit);

    /// <summary>A null value is a row that does not exist.</summary>
    public static long Of(Table table, ReadOnlySpan<byte> key, byte[]? value) =>
        value is not null && Counts(table) ? key.Length + value.Length + OverheadBytes : 0;

    /// <summary>Reads a range of rows to add up their sizes.</summary>
    public static long Measure(IStoreReader store, Table table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        var bytes = 0L;
        using var cursor = store.Scan(table, from, to);
        while (Counts(table) && cursor.MoveNext())
        {
            bytes += cursor.Key.Length + cursor.Value.Length + OverheadBytes;
        }

        return bytes;
    }
}
