namespace ActorCluster.Benchmarks.Tables;

/// <summary>The template's orders and their table, without payments.</summary>
internal interface IOrderTable : IAsyncDisposable
{
    /// <summary>Starts a stream, and with <paramref name="waitsForRow"/> returns only when a query would find its row.</summary>
    Task PlaceAsync(string id, bool waitsForRow);

    /// <summary>Returns when the table has all earlier orders.</summary>
    Task CatchUpAsync();

    Task<long> CountAsync();
}
