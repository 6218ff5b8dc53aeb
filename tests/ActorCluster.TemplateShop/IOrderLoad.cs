namespace ActorCluster.TemplateShop;

/// <summary>A running shop with its callers.</summary>
internal interface IOrderLoad : IAsyncDisposable
{
    /// <summary>One caller waits for each order's row. Several place a burst of orders, and then wait for all its rows.</summary>
    /// <returns>Paid orders per second.</returns>
    Task<double> MeasureAsync(int callers, double seconds);

    /// <returns>The number of orders.</returns>
    /// <exception cref="InvalidOperationException">A row is missing or wrong, or an order was not charged and paid once.</exception>
    Task<int> VerifyAsync();
}
