using System.Diagnostics;

namespace ActorCluster.TemplateShop;

/// <summary>Places numbered orders in one shop. An order counts when a query finds its row paid.</summary>
internal sealed class OrderLoad(IShop shop, int ordersPerBurst) : IOrderLoad
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan RowTimeout = TimeSpan.FromMinutes(2);

    public int Placed { get; private set; }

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

    public async Task<int> VerifyAsync()
    {
        var rows = await shop.ReadAllAsync();
        if (rows.Count != Placed || shop.Bank.Charges.Count != Placed)
        {
            throw new InvalidOperationException($"{Placed} orders have {rows.Count} rows and {shop.Bank.Charges.Count} charges");
        }

        foreach (var (number, row) in rows.OrderBy(each => each.Order.Id, StringComparer.Ordinal).Index())
        {
            var (item, total) = EventOf(number);
            if (row.Order != new Order(IdOf(number), item, total, "paid") || row.Version != 2)
            {
                throw new InvalidOperationException($"order {number} has the row {row}");
            }
        }

        return Placed;
    }

    public ValueTask DisposeAsync() => shop.DisposeAsync();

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
        Placed += ordersPerBurst;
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
