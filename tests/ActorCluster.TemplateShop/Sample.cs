using System.Diagnostics;

namespace ActorCluster.TemplateShop;

/// <summary>What one turn of a load has achieved. The latencies are 0 if it has not measured them.</summary>
internal sealed record Sample(int Count, double Seconds, double MedianMs = 0, double P99Ms = 0, double SlowestMs = 0)
{
    public double PerSecond => Count / Seconds;

    public static Sample Of(IEnumerable<TimeSpan> latencies, TimeSpan elapsed)
    {
        var ms = latencies.Select(each => each.TotalMilliseconds).Order().ToList();
        return new(ms.Count, elapsed.TotalSeconds, ms[ms.Count / 2], ms[ms.Count * 99 / 100], ms[^1]);
    }

    /// <summary>Each caller, known by its number, makes its next call when the last has returned.</summary>
    public static async Task<Sample> OfCallersAsync(int callers, double seconds, Func<int, Task> call)
    {
        var clock = Stopwatch.StartNew();
        var latencies = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            List<TimeSpan> own = [];
            do
            {
                var began = clock.Elapsed;
                await call(caller);
                own.Add(clock.Elapsed - began);
            }
            while (clock.Elapsed.TotalSeconds < seconds);

            return own;
        })));
        return Of(latencies.SelectMany(own => own), clock.Elapsed);
    }
}
