using System.Diagnostics;

namespace ActorCluster.Benchmarks;

/// <summary>Callers that share one client of a key-value store. Each has one call in flight.</summary>
internal sealed class ClientLoad(
    string name, IReadOnlyList<Process> servers, Func<string, string, Task> put, Func<string, Task<string?>> get)
{
    public const int ValueBytes = 256;

    private const int KeyCount = 1000;

    private static readonly string Value = new('v', ValueBytes);
    private static readonly string[] ReadKeys = KeysUnder("read");

    private int _putRounds;

    public string Name => name;

    /// <summary>Writes the keys that the gets read, and runs every load for a share of the time.</summary>
    public async Task WarmUpAsync(int[] callers, TimeSpan length)
    {
        foreach (var keys in ReadKeys.Chunk(50))
        {
            await Task.WhenAll(keys.Select(key => put(key, Value)));
        }

        var share = length / (2 * callers.Length);
        foreach (var count in callers)
        {
            await PutAsync(count, share);
            await GetAsync(count, share);
        }
    }

    /// <summary>Each round has new keys, so that the revisions of earlier rounds do not slow it.</summary>
    public Task<Round> PutAsync(int callers, TimeSpan length) =>
        MeasureAsync(callers, length, KeysUnder($"round{++_putRounds}"), key => put(key, Value));

    public Task<Round> GetAsync(int callers, TimeSpan length) => MeasureAsync(callers, length, ReadKeys, async key =>
    {
        if (await get(key) != Value)
        {
            throw new InvalidOperationException($"{name}: {key} has a wrong value");
        }
    });

    private static string[] KeysUnder(string prefix) => [.. Enumerable.Range(0, KeyCount).Select(number => $"{prefix}/{number}")];

    private async Task<Round> MeasureAsync(int callers, TimeSpan length, string[] keys, Func<string, Task> call)
    {
        var serversBefore = ServerTime();
        var clientBefore = Environment.CpuUsage.TotalTime;
        var clock = Stopwatch.StartNew();
        var calls = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            do
            {
                await call(keys[Interlocked.Increment(ref calls) % keys.Length]);
            }
            while (clock.Elapsed < length);
        }));
        var perSecond = calls / clock.Elapsed.TotalSeconds;
        return new(perSecond, (Environment.CpuUsage.TotalTime - clientBefore) / calls, (ServerTime() - serversBefore) / calls);
    }

    private TimeSpan ServerTime() => TimeSpan.FromTicks(servers.Sum(server => server.TotalProcessorTime.Ticks));

    /// <summary>A rate, and the processor time for each call.</summary>
    public sealed record Round(double PerSecond, TimeSpan ClientTime, TimeSpan ServerTime);
}
