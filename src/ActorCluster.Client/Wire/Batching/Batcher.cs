namespace ActorCluster.Client.Wire.Batching;

/// <summary>
/// Sends an item at once if no batch is being sent. Items that arrive meanwhile form the next batch, in their order. Thread-safe.
/// </summary>
/// <param name="send">Sends one batch. Only <see cref="MaxWait"/> and <see cref="FlushAsync"/> make its calls overlap.</param>
internal sealed class Batcher<T>(Func<List<T>, Task> send)
{
    private readonly Lock _gate = new();
    private readonly List<Task> _unfinished = [];
    private Batch? _waiting;
    private bool _isRunning;

    /// <summary>How long a slow batch holds the next one back.</summary>
    public TimeSpan MaxWait { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Whether the first batch leaves from the thread pool, so that work which is already queued there can join it.</summary>
    public bool StartsOnPool { get; init; }

    /// <summary>Whether later batches leave in the first caller's synchronization context.</summary>
    public bool KeepsContext { get; init; }

    /// <summary>Called when no item is left. The batcher stays usable.</summary>
    public Action? OnIdle { get; init; }

    /// <returns>The outcome of sending the item's batch.</returns>
    public Task Add(T item)
    {
        Batch batch;
        lock (_gate)
        {
            batch = _waiting ??= new();
            batch.Items.Add(item);
            if (_isRunning)
            {
                return batch.Task;
            }

            _isRunning = true;
        }

        if (StartsOnPool)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static batcher => _ = batcher.RunAsync(), this, preferLocal: false);
        }
        else
        {
            _ = RunAsync();
        }

        return batch.Task;
    }

    /// <summary>Sends the waiting items now. Completes when all earlier batches have ended, also if they have failed.</summary>
    public Task FlushAsync()
    {
        Batch? waiting;
        Task[] ends;
        lock (_gate)
        {
            waiting = TakeWaiting();
            ends = [.. _unfinished.Select(batch => Task.WhenAny(batch))];
        }

        if (waiting is not null)
        {
            _ = SendAsync(waiting);
        }

        return Task.WhenAll(ends);
    }

    private async Task RunAsync()
    {
        var context = KeepsContext ? ConfigureAwaitOptions.ContinueOnCapturedContext : ConfigureAwaitOptions.None;
        while (TakeNextOrStop() is { } batch)
        {
            var sending = SendAsync(batch).WaitAsync(MaxWait);
            if (!sending.IsCompleted)
            {
                await sending.ConfigureAwait(context | ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);

                // The callers that were just answered run first, so that their next items join the next batch.
                await Task.Yield();
            }
        }

        OnIdle?.Invoke();
    }

    private Batch? TakeNextOrStop()
    {
        lock (_gate)
        {
            _isRunning = _waiting is not null;
            return TakeWaiting();
        }
    }

    private Batch? TakeWaiting()
    {
        var taken = _waiting;
        if (taken is not null)
        {
            _unfinished.Add(taken.Task);
            _waiting = null;
        }

        return taken;
    }

    private async Task SendAsync(Batch batch)
    {
        try
        {
            await send(batch.Items).ConfigureAwait(KeepsContext);
            batch.SetResult();
        }
        catch (Exception failure)
        {
            batch.SetException(failure);
        }

        lock (_gate)
        {
            _unfinished.Remove(batch.Task);
        }
    }

    private sealed class Batch() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public List<T> Items { get; } = [];
    }
}
