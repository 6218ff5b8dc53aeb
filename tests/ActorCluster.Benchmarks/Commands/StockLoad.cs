using System.Diagnostics;

namespace ActorCluster.Benchmarks.Commands;

/// <param name="Title">Names the row of the results.</param>
/// <param name="Callers">Each sends its next command when the last has returned.</param>
/// <param name="Length">How many events each stream begins with.</param>
/// <param name="IsContended">Whether all callers share one stream. Otherwise each has its own.</param>
internal sealed record StockShape(string Title, int Callers, int Length, bool IsContended = false);

/// <param name="PerSecond">Commands, until the table has their rows.</param>
/// <param name="SlowestMs">The longest command.</param>
internal readonly record struct StockRate(double PerSecond, double SlowestMs);

/// <summary>Sends commands to one system, and counts their events.</summary>
internal sealed class StockLoad(IStockroom room)
{
    private const int EventsPerFill = 500;

    private long _events;

    /// <summary>Each measurement has new streams, so that a fast system's streams begin as short as a slow one's.</summary>
    public async Task<StockRate> MeasureAsync(StockShape shape, double seconds)
    {
        var prefix = $"{Guid.NewGuid():N}";
        await Task.WhenAll(Enumerable.Range(0, shape.IsContended ? 1 : shape.Callers).Select(FillAsync));
        await room.WaitForRowsAsync();
        var clock = Stopwatch.StartNew();
        var callers = await Task.WhenAll(Enumerable.Range(0, shape.Callers).Select(caller => Task.Run(() => CallAsync(caller))));
        await room.WaitForRowsAsync();
        return new(callers.Sum(each => each.Count) / clock.Elapsed.TotalSeconds, callers.Max(each => each.Slowest.TotalMilliseconds));

        string KeyOf(int caller) => $"{prefix}-{(shape.IsContended ? 0 : caller)}";

        async Task FillAsync(int caller)
        {
            for (var stored = 0; stored < shape.Length; stored += EventsPerFill)
            {
                await MoveAsync(caller, KeyOf(caller), Math.Min(EventsPerFill, shape.Length - stored), isContended: false);
            }
        }

        async Task<(int Count, TimeSpan Slowest)> CallAsync(int caller)
        {
            var count = 0;
            var slowest = TimeSpan.Zero;
            for (var began = clock.Elapsed; began.TotalSeconds < seconds; began = clock.Elapsed)
            {
                await MoveAsync(caller, KeyOf(caller), events: 1, shape.IsContended);
                slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, (clock.Elapsed - began).Ticks));
                count++;
            }

            return (count, slowest);
        }
    }

    /// <returns>How many events the rows hold.</returns>
    public async Task<long> VerifyAsync()
    {
        var sum = await room.SumAsync();
        return sum == _events ? sum : throw new InvalidOperationException($"the rows hold {sum} events instead of {_events}");
    }

    private async Task MoveAsync(int caller, string key, int events, bool isContended)
    {
        await room.MoveAsync(caller, key, events, isContended);
        Interlocked.Add(ref _events, events);
    }
}
