namespace ActorCluster.Background;

/// <summary>
/// One long-running task for each of a changing set of things, such as webhooks. Another task reads the set, and calls
/// <see cref="Follow"/> from its runs. A key's next run begins only after its last one has returned.
/// </summary>
/// <param name="runner">Shows the members' failures.</param>
/// <param name="declare">Declares a key's task. Its role is that of the task that calls <see cref="Follow"/>.</param>
internal sealed class TaskGroup<TKey>(BackgroundRunner runner, Func<TKey, BackgroundTask> declare)
    where TKey : notnull
{
    private readonly Dictionary<TKey, (RunningTask Task, CancellationTokenSource Stop)> _members = [];

    /// <summary>Begins the tasks of new keys, and cancels those of all keys that are no longer wanted.</summary>
    /// <param name="wanted">The keys.</param>
    /// <param name="lifetime">The token of the calling run. It cancels the members too.</param>
    public void Follow(IReadOnlyCollection<TKey> wanted, CancellationToken lifetime)
    {
        foreach (var key in _members.Keys.Except(wanted).ToList())
        {
            var (task, stop) = _members[key];
            stop.Cancel();
            if (task.WhenEnded.IsCompleted)
            {
                stop.Dispose();
                _members.Remove(key);
                runner.RemoveMember(task);
            }
        }

        foreach (var key in wanted)
        {
            if (!_members.TryGetValue(key, out var member) || member.Stop.IsCancellationRequested)
            {
                member.Stop?.Dispose();
                var task = member.Task ?? runner.AddMember(declare(key));
                var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime);
                _members[key] = (task, stop);
                task.Begin(stop.Token);
            }
        }
    }
}
