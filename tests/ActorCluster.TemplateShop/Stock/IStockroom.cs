namespace ActorCluster.TemplateShop.Stock;

/// <summary>A system that stores movements of stock, and keeps a row with each stream's sum.</summary>
internal interface IStockroom : IAsyncDisposable
{
    /// <summary>Loads the stream's aggregate, and appends events that each add 1.</summary>
    /// <param name="caller">Chooses among the application's instances.</param>
    /// <param name="key">The stream.</param>
    /// <param name="events">How many.</param>
    /// <param name="isContended">Whether other callers write the stream too.</param>
    Task MoveAsync(int caller, string key, int events = 1, bool isContended = false);

    /// <summary>Decides on the first event of a stream, in a way that is also right if the stream exists.</summary>
    Task BeginAsync(int caller, string key);

    Task WaitForRowsAsync();

    /// <summary>The sum of all rows.</summary>
    Task<long> SumAsync();
}
