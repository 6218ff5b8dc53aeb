using System.Diagnostics;
using ActorCluster.TemplateShop;

namespace ActorCluster.Benchmarks.Events;

/// <summary>The time from a publish to its delivery.</summary>
internal static class Deliveries
{
    /// <summary>One event at a time, with a pause in which its acknowledgement ends.</summary>
    public static async Task<Sample> MeasureAsync(IBroker broker, string topic, byte[] data, TimeSpan duration)
    {
        using var end = new CancellationTokenSource();
        using var delivered = new SemaphoreSlim(0);
        var consuming = broker.ConsumeAsync(topic, _ => delivered.Release(), end.Token);
        List<TimeSpan> latencies = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; await Task.Delay(5))
        {
            var began = clock.Elapsed;
            var publishing = broker.PublishAsync(topic, data, 1);
            await await Task.WhenAny(delivered.WaitAsync(), consuming);
            latencies.Add(clock.Elapsed - began);
            await publishing;
        }

        await end.CancelAsync();
        await consuming.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Sample.Of(latencies, duration);
    }
}
