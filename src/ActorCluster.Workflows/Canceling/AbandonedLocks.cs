namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// The SDK cannot withdraw a request for a lock, and calls no entity or child meanwhile. So a lock whose wait was interrupted is released
/// as soon as it is granted, and the cleanup's calls wait for that.
/// </summary>
internal sealed class AbandonedLocks
{
    private Task _released = Task.CompletedTask;

    public bool IsPending => !_released.IsCompleted;

    /// <summary>Call it within <see cref="OpenWait.Begin"/>.</summary>
    public async Task<IAsyncDisposable> WatchAsync(Task<IAsyncDisposable> request)
    {
        var released = new TaskCompletionSource();
        using var watching = OpenWait.Interruption.Register(() => _released = released.Task);
        var held = await request;
        if (OpenWait.Interruption.IsCancellationRequested)
        {
            await held.DisposeAsync();
            released.SetResult();
        }

        return held;
    }

    public Func<Task<T>> After<T>(Func<Task<T>> call)
    {
        return IsPending ? CallLaterAsync : call;

        async Task<T> CallLaterAsync()
        {
            await _released;
            return await call();
        }
    }
}
