namespace ActorCluster.Tests.Harness;

/// <summary>Waits for a condition instead of a time.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Asks again and again until the answer is not null; fails, naming what was awaited, when it does not come.</summary>
    public static async Task<T> GetAsync<T>(string what, Func<Task<T?>> ask, int everyMs = 50, TimeSpan? timeout = null)
        where T : class
    {
        var limit = timeout ?? Patience;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(everyMs));
        using var patience = new CancellationTokenSource(limit);
        do
        {
            if (await ask() is { } answer)
            {
                return answer;
            }
        }
        while (!patience.IsCancellationRequested && await timer.WaitForNextTickAsync());

        throw new Xunit.Sdk.XunitException($"within {limit.TotalSeconds} s it did not come to this: {what}");
    }

    /// <summary>Asks again and again until it holds.</summary>
    public static Task HoldsAsync(string what, Func<Task<bool>> condition) => GetAsync(what, async () => await condition() ? "yes" : null);

    /// <inheritdoc cref="HoldsAsync(string, Func{Task{bool}})"/>
    public static Task HoldsAsync(string what, Func<bool> condition) => HoldsAsync(what, () => Task.FromResult(condition()));
}
