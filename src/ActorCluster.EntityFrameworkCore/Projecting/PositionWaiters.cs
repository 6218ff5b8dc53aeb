namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Wakes the callers that wait for a position when this instance has committed it. They still read the position from the database, and
/// poll it in case another instance runs the projection. Thread-safe.
/// </summary>
internal sealed class PositionWaiters
{
    private readonly Lock _gate = new();
    private readonly HashSet<Waiter> _waiters = [];

    /// <summary>Call it before reading the position, so that no commit is missed.</summary>
    /// <param name="name">The key of the projection's row, which includes the space.</param>
    /// <param name="position">The awaited position.</param>
    public Waiter Add(string name, long position)
    {
        var waiter = new Waiter(this, name, position);
        lock (_gate)
        {
            _waiters.Add(waiter);
        }

        return waiter;
    }

    public void Committed(string name, long position)
    {
        lock (_gate)
        {
            foreach (var waiter in _waiters.Where(each => each.Name == name && each.Position <= position))
            {
                waiter.TrySetResult();
            }
        }
    }

    internal sealed class Waiter(PositionWaiters all, string name, long position)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public string Name => name;

        public long Position => position;

        public void Dispose()
        {
            lock (all._gate)
            {
                all._waiters.Remove(this);
            }
        }
    }
}
