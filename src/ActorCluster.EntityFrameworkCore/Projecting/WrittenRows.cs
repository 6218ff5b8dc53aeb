namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Tells callers that this instance has just committed their stream's row. Thread-safe.</summary>
internal sealed class WrittenRows
{
    private const int MaxRemembered = 4096;

    /// <summary>A row that takes longer was written earlier, is parked, or waits behind a backlog. The database can tell which.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _versions = [];
    private readonly HashSet<Waiter> _waiters = [];
    private bool _isOpen;

    public bool HasWaiters => _waiters.Count > 0;

    /// <summary>The owner calls it every second, so that no version outlives a restore.</summary>
    /// <param name="isOpen">Whether this instance writes rows from now on.</param>
    public void Forget(bool isOpen)
    {
        lock (_gate)
        {
            _versions.Clear();
            _isOpen = isOpen;
        }
    }

    public void Add(IEnumerable<(string Key, long Version)> rows)
    {
        lock (_gate)
        {
            if (_versions.Count > MaxRemembered)
            {
                _versions.Clear();
            }

            foreach (var (key, version) in rows)
            {
                _versions[key] = version;
            }

            foreach (var waiter in _waiters.Where(each => Has(each.Key, each.Version)))
            {
                waiter.TrySetResult();
            }
        }
    }

    /// <returns>False if it is not known whether the row has this version.</returns>
    public async Task<bool> WaitAsync(string key, long version, CancellationToken cancellation)
    {
        var waiter = new Waiter(key, version);
        lock (_gate)
        {
            if (!_isOpen || Has(key, version))
            {
                return _isOpen;
            }

            _waiters.Add(waiter);
        }

        await waiter.Task.WaitAsync(Timeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _waiters.Remove(waiter);
        }

        return waiter.Task.IsCompleted;
    }

    private bool Has(string key, long version) => _versions.TryGetValue(key, out var written) && written >= version;

    private sealed class Waiter(string key, long version) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Key => key;

        public long Version => version;
    }
}
