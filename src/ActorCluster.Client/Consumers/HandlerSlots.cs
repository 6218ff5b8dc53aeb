namespace ActorCluster.Client.Consumers;

/// <summary>The running handlers of one consumer. One loop starts them; any thread may count them.</summary>
internal sealed class HandlerSlots(int limit)
{
    private readonly Lock _gate = new();
    private readonly List<Slot> _running = [];
    private TaskCompletionSource? _freed;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _running.Count;
            }
        }
    }

    public int Free => limit - Count;

    /// <summary>Runs work on the thread pool, so that a handler that blocks delays no other.</summary>
    /// <param name="received">The event.</param>
    /// <param name="work">
    /// Gets a task for the earlier work on the key, and must wait for it. The group hands out one event of a key at a time, but the handler
    /// of an event that the group has taken back may still be running. It returns the event that takes over its slot, if any.
    /// </param>
    public void Start(ReceivedEvent received, Func<ReceivedEvent, Task, Task<ReceivedEvent?>> work)
    {
        var key = received.Key;
        lock (_gate)
        {
            var earlier = Task.WhenAll(_running.Where(each => key.Length > 0 && each.Key == key).Select(each => each.Work));
            var slot = new Slot(key);
            _running.Add(slot);
            slot.Work = Task.Run(() => RunAsync(slot, received, work, earlier));
        }
    }

    public Task WhenFreeAsync()
    {
        lock (_gate)
        {
            if (_running.Count < limit)
            {
                return Task.CompletedTask;
            }

            _freed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _freed.Task;
        }
    }

    public async Task WhenEmptyAsync()
    {
        while (Count > 0)
        {
            await WhenRunningEndAsync().ConfigureAwait(false);
        }
    }

    private Task WhenRunningEndAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_running.Select(each => each.Work));
        }
    }

    private async Task RunAsync(Slot slot, ReceivedEvent received, Func<ReceivedEvent, Task, Task<ReceivedEvent?>> work, Task earlier)
    {
        ReceivedEvent? next = null;
        try
        {
            next = await work(received, earlier).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _running.Remove(slot);
                if (next is not null)
                {
                    Start(next, work);
                }
                else
                {
                    _freed?.SetResult();
                    _freed = null;
                }
            }
        }
    }

    private sealed class Slot(string key)
    {
        public string Key => key;

        public Task Work { get; set; } = Task.CompletedTask;
    }
}
