namespace ActorCluster.Core.Storage;

/// <summary>Neighboring rows of a table. An empty <paramref name="To"/> is the table's end.</summary>
internal sealed record RowRange(Table Table, byte[] From, byte[] To)
{
    public static RowRange All(Table table) => new(table, [], []);

    public static RowRange WithPrefix(Table table, ReadOnlySpan<byte> prefix) => new(table, prefix.ToArray(), StoreKey.PrefixEnd(prefix));
}
