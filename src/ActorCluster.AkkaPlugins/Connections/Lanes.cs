namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>Runs work on the thread pool: in the order of its arrival if it shares a key, side by side otherwise.</summary>
internal sealed class Lanes
{
    private readonly Dictionary<object, Task> _last = [];

    public async Task<T> RunAsync<T>(object key, Func<Task<T>> work)
    {
        T result = default!;
        await RunAsync([key], async () => result = await work()).ConfigureAwait(false);
        return result;
    }

    public async Task RunAsync(object[] keys, Func<Task> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Enter(keys, done.Task).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await work();
        }
        finally
        {
            Leave(keys, done.Task);
            done.SetResult();
        }
    }

    private Task Enter(object[] keys, Task done)
    {
        lock (_last)
        {
            var earlier = Task.WhenAll(keys.Select(_last.GetValueOrDefault).OfType<Task>());
            Array.ForEach(keys, key => _last[key] = done);
            return earlier;
        }
    }

    private void Leave(object[] keys, Task done)
    {
        lock (_last)
        {
            foreach (var key in keys.Where(key => _last.GetValueOrDefault(key) == done))
            {
                _last.Remove(key);
            }
        }
    }
}
