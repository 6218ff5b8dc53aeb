namespace ActorCluster.TemplateShop;

internal enum ShopWork
{
    /// <summary>64 callers place a burst of orders, and then wait until all its rows are paid.</summary>
    OrderBursts,

    /// <summary>One caller waits for each order's paid row.</summary>
    SingleOrders,

    /// <summary>100 orders begin each second, whether or not the earlier ones are paid.</summary>
    SteadyOrders,

    /// <summary>The same with 50 orders.</summary>
    LightOrders,

    /// <summary>64 callers begin a stream with each command.</summary>
    NewStreams,

    /// <summary>One caller begins a stream, and waits for its row.</summary>
    SingleStreams,

    /// <summary>Each of 8 callers has a stream of 10,000 events.</summary>
    LongStreams,

    /// <summary>64 callers share a stream.</summary>
    SharedStream,
}

/// <summary>A running application with its callers.</summary>
internal interface IShopLoad : IAsyncDisposable
{
    /// <summary>An order or a command counts when the table has its row.</summary>
    Task<Sample> MeasureAsync(ShopWork work, double seconds);

    /// <returns>The number of orders or events.</returns>
    /// <exception cref="InvalidOperationException">A row is missing or wrong, or an order was not charged and paid once.</exception>
    Task<long> VerifyAsync();
}
