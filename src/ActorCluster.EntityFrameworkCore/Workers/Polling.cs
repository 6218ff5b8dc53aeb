using ActorCluster.Client.Values;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Waits for progress that another process may make. Databases have no portable notification.</summary>
internal static class Polling
{
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(2, 100);

    public static async Task UntilAsync(Func<Task<bool>> isDone, TimeProvider time, CancellationToken cancellation)
    {
        for (var attempt = 1; !await isDone().ConfigureAwait(false); attempt++)
        {
            await Task.Delay(Pauses.After(attempt), SkippingTime.ForPollingIn(time), cancellation).ConfigureAwait(false);
        }
    }
}
