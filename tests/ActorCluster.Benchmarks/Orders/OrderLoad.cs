using System.Diagnostics;

namespace ActorCluster.Benchmarks.Orders;

/// <summary>Places numbered orders in one shop. An order counts when a query finds its row paid.</summary>
internal sealed class OrderLoad(IShop shop)
{
    private const int OrdersPerBurst = 2000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RowTimeout = TimeSpan.FromSeconds(30);

    public int Placed { get; private set; }

    /// <summary>One caller waits for each order's row. Several place a burst of orders, and then wait for all its rows.</summary>
    /// <returns>Orders per second.</returns>
    public async Task<double> MeasureAsync(int callers, double seconds)
    {
        var before = Placed;
        var clock = Stopwatch.StartNew();
        do
        {
            await (callers == 1 ? PlaceOneAsync() : PlaceBurstAsync(callers));
        }
        while (clock.Elapsed.TotalSeconds < seconds);

        return (Placed - before) / clock.Elapsed.TotalSeconds;
    }

    /// <exception cref="InvalidOperationException">A row is missing or wrong, or an order was paid twice.</exception>
    public async Task VerifyAsync()
    {
        var rows = await shop.ReadAllAsync();
        if (rows.Count != Placed)
        {
            throw new InvalidOperationException($"{Placed} orders have {rows.Count} rows");
        }

        foreach (var (number, row) in rows.OrderBy(each => each.Order.Id, StringComparer.Ordinal).Index())
        {
            var (item, total) = EventOf(number);
            if (row.Order != new Order(IdOf(number), item, total, "paid") || row.Version != 2)
            {
                throw new InvalidOperationException($"order {number} has the row {row}");
            }
        }
    }

    private static string IdOf(int number) => $"order{number:D9}";

    private static OrderPlaced EventOf(int number) => new($"item {number % 97}", (uint)(1 + (number % 1000)));

    private async Task PlaceOneAsync()
    {
        var number = Placed++;
        await shop.PlaceAsync(IdOf(number), EventOf(number));
        var commit = shop.Commits.Next;
        while (!await ArePaidAsync(number, number))
        {
            await commit.WaitAsync(RowTimeout);
            commit = shop.Commits.Next;
        }
    }

    private async Task PlaceBurstAsync(int callers)
    {
        var first = Placed;
        Placed += OrdersPerBurst;
        await Parallel.ForAsync(
            first, Placed, new ParallelOptions { MaxDegreeOfParallelism = callers },
            async (number, _) => await shop.PlaceAsync(IdOf(number), EventOf(number)));

        // Counting the whole burst in each poll would slow the database.
        var last = Placed - 1;
        var clock = Stopwatch.StartNew();
        while (!await ArePaidAsync(last, last) || !await ArePaidAsync(first, last))
        {
            if (clock.Elapsed > RowTimeout)
            {
                throw new TimeoutException($"some of the orders {first} to {last} have no paid row");
            }

            await Task.Delay(PollInterval);
        }
    }

    private async Task<bool> ArePaidAsync(int first, int last) => await shop.CountPaidAsync(IdOf(first), IdOf(last)) == last - first + 1;
}
