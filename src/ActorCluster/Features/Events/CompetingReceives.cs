namespace ActorCluster.Events;

/// <summary>
/// Paces the receives for work that any member of a group may take: events without a key, and the free keys of a silent member. Such work
/// wakes all members that wait at this node, and each would ask for it with an entry of the log. Safe for use by many threads at once.
/// </summary>
internal sealed class CompetingReceives
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, string Group), List<Task>> _underWay = [];

    /// <summary>Lets <paramref name="maxAsking"/> members ask at once: one for each event without a key, or one to stand in.</summary>
    /// <returns>The answer; null if enough others were asking, once they have theirs.</returns>
    public async Task<T?> AskAsync<T>((string Topic, string Group) group, int maxAsking, Func<Task<T>> ask)
        where T : class
    {
        List<Task> asking;
        Task<T>? own = null;
        Task last;
        lock (_gate)
        {
            asking = _underWay[group] = _underWay.GetValueOrDefault(group) ?? [];
            if (asking.Count < maxAsking)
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
