using System.Buffers.Binary;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Storage;

/// <summary>Rows that hold numbers. A count is one number, and a missing row counts as zero.</summary>
internal static class StoreCounts
{
    public static long Count(this IStoreReader store, Table table, ReadOnlySpan<byte> key) =>
        store.Get(table, key) is { } row ? BinaryPrimitives.ReadInt64LittleEndian(row) : 0;

    public static void SetCount(this IStore store, Table table, ReadOnlySpan<byte> key, long count)
    {
        Span<byte> row = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(row, count);
        if (count == 0)
        {
            store.Delete(table, key);
        }
        else
        {
            store.Put(table, key, row);
        }
    }

    /// <summary>Returns the new count.</summary>
    public static long AddCount(this IStore store, Table table, ReadOnlySpan<byte> key, long change)
    {
        var count = store.Count(table, key) + change;
        if (change != 0)
        {
            store.SetCount(table, key, count);
        }

        return count;
    }

    /// <summary>Writes varints, which a <see cref="CompactReader"/> reads. Such a row is no count.</summary>
    public static void PutNumbers(this IStore store, Table table, ReadOnlySpan<byte> key, params ReadOnlySpan<long> numbers)
    {
        var row = new RecordWriter();
        row.Numbers(numbers);
        store.Put(table, key, row.Written.Span);
    }
}
