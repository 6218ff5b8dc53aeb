namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Waits for progress that another process may make. Databases have no portable notification.</summary>
internal static class Polling
{
    private const int FirstDelayMs = 2;
    private const int MaxDelayMs = 100;

    public static async Task UntilAsync(Func<Task<bool>> isDone, CancellationToken cancellation)
    {
        for (var delayMs = FirstDelayMs; !await isDone().ConfigureAwait(false); delayMs = Math.Min(2 * delayMs, MaxDelayMs))
        {
            await Task.Delay(delayMs, cancellation).ConfigureAwait(false);
        }
    }
}
