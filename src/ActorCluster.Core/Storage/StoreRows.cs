namespace ActorCluster.Core.Storage;

internal readonly record struct StoreRow(byte[] Key, byte[] Value);

/// <summary>Scans as sequences of copied rows. Hot paths use the cursor instead.</summary>
internal static class StoreRows
{
    public static IEnumerable<StoreRow> Rows(this IStoreReader store, Table table, byte[] from, byte[] to, bool isDescending = false)
    {
        using var cursor = store.Scan(table, from, to, isDescending);
        while (cursor.MoveNext())
        {
            yield return new(cursor.Key.ToArray(), cursor.Value.ToArray());
        }
    }

    public static IEnumerable<StoreRow> RowsWithPrefix(
        this IStoreReader store, Table table, ReadOnlySpan<byte> prefix, bool isDescending = false) =>
        store.Rows(table, prefix.ToArray(), StoreKey.PrefixEnd(prefix), isDescending);

    /// <summary>Deletes a few rows one by one, and more as a range.</summary>
    public static void DeletePrefix(this IStore store, Table table, ReadOnlySpan<byte> prefix)
    {
        const int few = 256;
        var end = StoreKey.PrefixEnd(prefix);
        using var cursor = store.Scan(table, prefix, end);
        for (var deleted = 0; cursor.MoveNext(); deleted++)
        {
            if (deleted == few)
            {
                store.DeleteRange(table, cursor.Key, end);
                return;
            }

            store.Delete(table, cursor.Key);
        }
    }
}
