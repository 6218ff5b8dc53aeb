using System.IO.Hashing;
using ActorCluster.Core;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Snapshots.Rows;

/// <summary>A place in the order of a transfer, which begins with the highest table. The empty key is a table's beginning.</summary>
internal readonly record struct RowPosition(Table Table, byte[] Key)
{
    public static RowPosition First => new(new(byte.MaxValue - 1), []);

    /// <summary>Table 0 belongs to the engine.</summary>
    public bool IsEnd => Table.Number == 0;

    /// <summary>A page begins here, because the receiver first forecasts this table from those that it has received.</summary>
    public bool BeginsMessageIds => Table == MessageIds.ById && Key.Length == 0;
}

/// <summary>Describes the sender's rows between two keys of a table. Their content is each key and value, with its length.</summary>
/// <param name="From">Inclusive.</param>
/// <param name="To">Exclusive; empty for the table's end.</param>
/// <param name="Length">The content's size.</param>
/// <param name="Hash">The content's XXH128.</param>
internal sealed record RowRange(RowPosition From, byte[] To, int Length, byte[] Hash)
{
    private const int FullBytes = 64 << 10;

    /// <summary>Beyond so many surplus rows, as after a topic's deletion, the range is deleted as a whole.</summary>
    private const int MaxSingleDeletions = 4096;

    public RowPosition Next => To.Length > 0 ? From with { Key = To } : new(new((byte)(From.Table.Number - 1)), []);

    /// <summary>Describes the range that begins at a position.</summary>
    public static RowRange Cut(IStoreReader store, RowPosition from, RecordWriter buffer)
    {
        using var rows = store.Scan(from.Table, from.Key, []);
        Encode(rows, buffer, FullBytes);
        var to = buffer.Length >= FullBytes && rows.MoveNext() ? rows.Key.ToArray() : [];
        return new(from, to, buffer.Length, XxHash128.Hash(buffer.Written.Span));
    }

    /// <summary>A store's content in this range. It is cut short once it is longer than the sender's.</summary>
    public ReadOnlySpan<byte> ContentIn(IStoreReader store, RecordWriter buffer)
    {
        using var rows = store.Scan(From.Table, From.Key, To);
        Encode(rows, buffer, Length + 1);
        return buffer.Written.Span;
    }

    public bool Matches(ReadOnlySpan<byte> content) => content.Length == Length && Hash.AsSpan().SequenceEqual(XxHash128.Hash(content));

    /// <summary>Makes a store's rows in this range equal to the sender's. Rows that are equal already take no further space.</summary>
    public void Replace(IStore store, ReadOnlyMemory<byte> content)
    {
        List<StoreRow> wanted = [];
        for (var reader = new CompactReader(content); !reader.IsAtEnd;)
        {
            wanted.Add(new(reader.Bytes().ToArray(), reader.Bytes().ToArray()));
        }

        foreach (var row in DeleteSurplus(store, wanted))
        {
            store.Share(From.Table, row.Key, row.Value);
        }
    }

    private static void Encode(IStoreCursor rows, RecordWriter buffer, int untilBytes)
    {
        buffer.Clear();
        while (buffer.Length < untilBytes && rows.MoveNext())
        {
            buffer.Bytes(rows.Key);
            buffer.Bytes(rows.Value);
        }
    }

    /// <returns>The wanted rows that the store lacks afterwards, or has with another value.</returns>
    private List<StoreRow> DeleteSurplus(IStore store, List<StoreRow> wanted)
    {
        List<StoreRow> lacking = [];
        var next = 0;
        var deletions = 0;
        using var own = store.Scan(From.Table, From.Key, To);
        while (own.MoveNext())
        {
            while (next < wanted.Count && own.Key.SequenceCompareTo(wanted[next].Key) > 0)
            {
                lacking.Add(wanted[next++]);
            }

            if (next < wanted.Count && own.Key.SequenceEqual(wanted[next].Key))
            {
                // A row with another value is left for the loop above.
                next += own.Value.SequenceEqual(wanted[next].Value) ? 1 : 0;
            }
            else if (++deletions <= MaxSingleDeletions)
            {
                store.Delete(From.Table, own.Key);
            }
            else
            {
                store.DeleteRange(From.Table, From.Key, To);
                return wanted;
            }
        }

        return [.. lacking, .. wanted[next..]];
    }
}
