using ActorCluster.Client.Values;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>Waits for progress that another process may make. Databases have no portable notification.</summary>
internal static class Polling
{
    private static readonly Backoff Pauses = Backoff.OfMilliseconds(2, 100);

    public static Task UntilAsync(Func<Task<bool>> isDone, CancellationToken cancellation) => UntilAsync(isDone, wake: null, cancellation);

    /// <summary>The completion of <paramref name="wake"/> ends one pause early.</summary>
    public static async Task UntilAsync(Func<Task<bool>> isDone, Task? wake, CancellationToken cancellation)
    {
        for (var attempt = 1; !await isDone().ConfigureAwait(false); attempt++)
        {
            var pause = Task.Delay(Pauses.After(attempt), cancellation);
            if (wake is not null && await Task.WhenAny(pause, wake).ConfigureAwait(false) == wake)
            {
                wake = null;
                continue;
            }

            await pause.ConfigureAwait(false);
        }
    }
}
