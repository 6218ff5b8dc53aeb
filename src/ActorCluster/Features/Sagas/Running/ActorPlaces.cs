namespace ActorCluster.Sagas.Running;

/// <summary>Limits how many sagas of each line have an actor, and lets the others take turns.</summary>
/// <param name="max">The places of one line.</param>
/// <typeparam name="T">A saga.</typeparam>
internal sealed class ActorPlaces<T>(int max)
    where T : class
{
    private readonly Dictionary<SagaLine, Places> _lines = [];
    private readonly Dictionary<T, LinkedListNode<T>> _waiting = [];

    /// <summary>False if the saga must wait until <see cref="Leave"/> returns it.</summary>
    public bool TryTake(SagaLine line, T saga)
    {
        if (!_lines.TryGetValue(line, out var places))
        {
            _lines[line] = places = new Places();
        }

        if (places.Taken >= max)
        {
            _waiting[saga] = places.Waiting.AddLast(saga);
            return false;
        }

        places.Taken++;
        return true;
    }

    /// <summary>False if the saga was not waiting.</summary>
    public bool StopWaiting(T saga)
    {
        var wasWaiting = _waiting.Remove(saga, out var node);
        node?.List!.Remove(node);
        return wasWaiting;
    }

    /// <returns>The saga that has the place now; null if none was waiting.</returns>
    public T? Leave(SagaLine line)
    {
        var places = _lines[line];
        if (places.Waiting.First?.Value is { } next)
        {
            StopWaiting(next);
            return next;
        }

        if (--places.Taken == 0)
        {
            _lines.Remove(line);
        }

        return null;
    }

    private sealed class Places
    {
        public int Taken { get; set; }

        public LinkedList<T> Waiting { get; } = [];
    }
}

/// <summary>Sagas that share places. A service that hangs then delays neither other definitions nor compensations.</summary>
internal readonly record struct SagaLine(string Definition, bool IsCompensating);
