using System.Diagnostics;

namespace ActorCluster.TemplateShop.Stock;

/// <param name="Title">Names the row of the results.</param>
/// <param name="Callers">Each sends its next command when the last has returned.</param>
/// <param name="Length">How many events each stream begins with.</param>
/// <param name="IsContended">Whether all callers share one stream. Otherwise each has its own.</param>
internal sealed record StockShape(string Title, int Callers, int Length, bool IsContended = false)
{
    public static StockShape Long { get; } = new("Streams of 10,000 events, 8 callers", Callers: 8, Length: 10_000);

    public static StockShape Shared { get; } = new("One stream, 64 callers", Callers: 64, Length: 1, IsContended: true);
}

/// <summary>Sends commands to one system, and counts their events.</summary>
internal sealed class StockLoad(IStockroom room) : IShopLoad
{
    private const int EventsPerFill = 500;

    private long _events;

    public Task<Sample> MeasureAsync(ShopWork work, double seconds) => work switch
    {
        ShopWork.NewStreams => UntilRowsAsync(callers: 64, seconds, BeginStreamAsync),
        ShopWork.SingleStreams => UntilRowsAsync(callers: 1, seconds, async caller =>
        {
            await BeginStreamAsync(caller);
            await room.WaitForRowsAsync();
        }),
        ShopWork.LongStreams => MeasureAsync(StockShape.Long, seconds),
        ShopWork.SharedStream => MeasureAsync(StockShape.Shared, seconds),
        _ => throw new ArgumentOutOfRangeException(nameof(work), work, "a stockroom takes no orders"),
    };

    /// <summary>Each measurement has new streams, so that a fast system's streams begin as short as a slow one's.</summary>
    public async Task<Sample> MeasureAsync(StockShape shape, double seconds)
    {
        var prefix = $"{Guid.NewGuid():N}";
        await Task.WhenAll(Enumerable.Range(0, shape.IsContended ? 1 : shape.Callers).Select(FillAsync));
        return await UntilRowsAsync(shape.Callers, seconds, caller => MoveAsync(caller, KeyOf(caller), events: 1, shape.IsContended));

        string KeyOf(int caller) => $"{prefix}-{(shape.IsContended ? 0 : caller)}";

        async Task FillAsync(int caller)
        {
            for (var stored = 0; stored < shape.Length; stored += EventsPerFill)
            {
                await MoveAsync(caller, KeyOf(caller), Math.Min(EventsPerFill, shape.Length - stored), isContended: false);
            }
        }
    }

    /// <returns>How many events the rows hold.</returns>
    public async Task<long> VerifyAsync()
    {
        var sum = await room.SumAsync();
        return sum == _events ? sum : throw new InvalidOperationException($"the rows hold {sum} events instead of {_events}");
    }

    public ValueTask DisposeAsync() => room.DisposeAsync();

    private async Task<Sample> UntilRowsAsync(int callers, double seconds, Func<int, Task> command)
    {
        await room.WaitForRowsAsync();
        var clock = Stopwatch.StartNew();
        var accepted = await Sample.OfCallersAsync(callers, seconds, command);
        await room.WaitForRowsAsync();
        return accepted with { Seconds = clock.Elapsed.TotalSeconds };
    }

    private async Task BeginStreamAsync(int caller)
    {
        await room.BeginAsync(caller, Guid.NewGuid().ToString());
        Interlocked.Increment(ref _events);
    }

    private async Task MoveAsync(int caller, string key, int events, bool isContended)
    {
        await room.MoveAsync(caller, key, events, isContended);
        Interlocked.Add(ref _events, events);
    }
}
