namespace ActorCluster.Events;

/// <summary>
/// An event without a key wakes all members that wait, and each would ask for it with an entry of the log. This lets only as many ask at
/// once as there are events. Safe for use by many threads at once.
/// </summary>
internal sealed class KeylessReceives
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, string Group), List<Task>> _underWay = [];

    /// <returns>The answer; null if enough others were asking, once they have theirs.</returns>
    public async Task<T?> AskAsync<T>((string Topic, string Group) group, int events, Func<Task<T>> ask)
        where T : class
    {
        List<Task> asking;
        Task<T>? own = null;
        Task last;
        lock (_gate)
        {
            asking = _underWay[group] = _underWay.GetValueOrDefault(group) ?? [];
            if (asking.Count < events)
            {
                asking.Add(own = ask());
            }

            last = asking[^1];
        }

        // A failure is thrown only to the member that has asked.
        await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_gate)
        {
            if (asking.Remove(last) && asking.Count == 0)
            {
                _underWay.Remove(group);
            }
        }

        return own is null ? null : await own;
    }
}
