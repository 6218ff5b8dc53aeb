namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>A stream's version, and when its load or its update began.</summary>
internal readonly record struct StampedVersion(long Version, long Timestamp);

/// <summary>
/// Tells callers that this instance has just committed their stream's row. A row that was loaded before the caller's update does not count,
/// because a deleted topic or a restored space uses the same versions again. Thread-safe.
/// </summary>
internal sealed class WrittenRows(TimeProvider time)
{
    private const int MaxRemembered = 4096;

    /// <summary>A row that takes longer was written earlier, is parked, or waits behind a backlog. The database can tell which.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, StampedVersion> _versions = [];
    private readonly HashSet<Waiter> _waiters = [];
    private bool _isOpen;

    public bool HasWaiters => _waiters.Count > 0;

    /// <summary>The owner calls it every second, so that no entry outlives the table's rows.</summary>
    /// <param name="isOpen">Whether this instance writes rows from now on.</param>
    public void Forget(bool isOpen)
    {
        lock (_gate)
        {
            _versions.Clear();
            _isOpen = isOpen;
        }
    }

    public void Add(IEnumerable<(string Key, long Version)> rows, long loadedAt)
    {
        lock (_gate)
        {
            if (_versions.Count > MaxRemembered)
            {
                _versions.Clear();
            }

            foreach (var (key, version) in rows)
            {
                _versions[key] = new(version, loadedAt);
            }

            foreach (var waiter in _waiters.Where(each => Has(each.Key, each.Version)))
            {
                waiter.TrySetResult();
            }
        }
    }

    /// <returns>False if it is not known whether the row has this version.</returns>
    public async Task<bool> WaitAsync(string key, StampedVersion version, CancellationToken cancellation)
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

        await waiter.Task.WaitAsync(Timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _waiters.Remove(waiter);
        }

        return waiter.Task.IsCompleted;
    }

    private bool Has(string key, StampedVersion version) =>
        _versions.TryGetValue(key, out var written) && written.Version >= version.Version && written.Timestamp >= version.Timestamp;

    private sealed class Waiter(string key, StampedVersion version)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Key => key;

        public StampedVersion Version => version;
    }
}
