namespace ActorCluster.Replication.Persistence;

/// <summary>Plans the removal of rows that a start no longer needs. Held rows are hidden, and deleted after their release.</summary>
internal sealed class RowRemoval
{
    /// <summary>The last row of each deletion to come.</summary>
    private readonly Queue<long> _steps = [];
    private long _unneeded;
    private long _hidden;

    /// <summary>The last row whose deletion was requested.</summary>
    public long Deleted { get; private set; }

    /// <summary>Notes that the rows through this one are not needed, and that one deletion may end there.</summary>
    public void Add(long through)
    {
        if (through > _unneeded)
        {
            _unneeded = through;
            _steps.Enqueue(through);
        }
    }

    /// <returns>The last row to hide; null if no held row is visible.</returns>
    public long? TakeHiding(long firstHeld)
    {
        if (_unneeded < firstHeld || _unneeded == _hidden)
        {
            return null;
        }

        _hidden = _unneeded;
        return _hidden;
    }

    /// <returns>The last row to delete; null if no row can be deleted now.</returns>
    public long? TakeDeletion(long firstHeld)
    {
        if (!_steps.TryPeek(out var step) || firstHeld - 1 <= Deleted)
        {
            return null;
        }

        Deleted = step < firstHeld ? _steps.Dequeue() : firstHeld - 1;
        return Deleted;
    }
}
