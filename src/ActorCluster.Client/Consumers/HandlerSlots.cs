namespace ActorCluster.Client.Consumers;

/// <summary>The running handlers of one consumer. One loop starts them; any thread may count them.</summary>
internal sealed class HandlerSlots(int limit)
{
    private readonly List<(string Key, Task Task)> _started = [];

    public int Count => Running().Length;

    public int Free => limit - Count;

    /// <summary>Runs work on the thread pool, so that a handler that blocks delays no other.</summary>
    /// <param name="key">The event's key.</param>
    /// <param name="work">
    /// Gets a task for the earlier work on the key, and must wait for it. The group hands out one event of a key at a time, but the handler
    /// of an event that the group has taken back may still be running.
    /// </param>
    public void Start(string key, Func<Task, Task> work)
    {
        lock (_started)
        {
            var earlier = Task.WhenAll(_started.Where(each => key.Length > 0 && each.Key == key).Select(each => each.Task));
            _started.Add((key, Task.Run(() => work(earlier))));
        }
    }

    public Task WhenFreeAsync() => Running() is var running && running.Length < limit ? Task.CompletedTask : Task.WhenAny(running);

    public Task WhenEmptyAsync() => Task.WhenAll(Running());

    private Task[] Running()
    {
        lock (_started)
        {
            _started.RemoveAll(each => each.Task.IsCompleted);
            return [.. _started.Select(each => each.Task)];
        }
    }
}
