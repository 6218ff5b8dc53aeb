using System.Diagnostics;

namespace ActorCluster.TemplateShop;

/// <summary>Places numbered orders in one shop. An order counts when a query finds its row paid.</summary>
internal sealed class OrderLoad(IShop shop) : IShopLoad
{
    private const int Callers = 64;
    private const int OrdersPerBurst = 2000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan RowTimeout = TimeSpan.FromMinutes(2);

    public int Placed { get; private set; }

    public async Task<Sample> MeasureAsync(ShopWork work, double seconds)
    {
        switch (work)
        {
            case ShopWork.OrderBursts:
                var bursts = await Sample.OfCallersAsync(callers: 1, seconds, _ => PlaceBurstAsync());
                return new(bursts.Count * OrdersPerBurst, bursts.Seconds);
            case ShopWork.SingleOrders:
                return await Sample.OfCallersAsync(callers: 1, seconds, _ => PlaceOneAsync(Placed++));
            case ShopWork.SteadyOrders or ShopWork.LightOrders:
                var perSecond = work == ShopWork.SteadyOrders ? 100 : 50;
                var clock = Stopwatch.StartNew();
                var orders = await Task.Factory.StartNew(() => BeginSteadily(perSecond, seconds), TaskCreationOptions.LongRunning);
                return Sample.Of(await Task.WhenAll(orders), clock.Elapsed);
            default:
                throw new ArgumentOutOfRangeException(nameof(work), work, "a shop takes only orders");
        }
    }

    public async Task<long> VerifyAsync()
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

    /// <summary>Runs on a thread of its own, so that a busy thread pool adds to the latencies instead of delaying the orders.</summary>
    private List<Task<TimeSpan>> BeginSteadily(int perSecond, double seconds)
    {
        List<Task<TimeSpan>> orders = [];
        var clock = Stopwatch.StartNew();
        while (orders.Count < seconds * perSecond)
        {
            var early = TimeSpan.FromSeconds((double)orders.Count / perSecond) - clock.Elapsed;
            Thread.Sleep(early > TimeSpan.Zero ? early : TimeSpan.Zero);
            var number = Placed++;
            var began = clock.Elapsed;
            orders.Add(Task.Run(async () =>
            {
                await PlaceOneAsync(number);
                return clock.Elapsed - began;
            }));
        }

        return orders;
    }

    private async Task PlaceOneAsync(int number)
    {
        await shop.PlaceAsync(IdOf(number), EventOf(number));
        var commit = shop.Commits.Next;
        while (!await ArePaidAsync(number, number))
        {
            await commit.WaitAsync(RowTimeout);
            commit = shop.Commits.Next;
        }
    }

    private async Task PlaceBurstAsync()
    {
        var first = Placed;
        Placed += OrdersPerBurst;
        await Parallel.ForAsync(
            first, Placed, new ParallelOptions { MaxDegreeOfParallelism = Callers },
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
