namespace ActorCluster.Sagas;

/// <summary>
/// Limits how many sagas of each definition have an actor, and lets the others take turns. Each definition has places of its own, so a
/// service that hangs delays only the sagas that call it.
/// </summary>
/// <param name="max">The places of one definition.</param>
/// <typeparam name="T">A saga.</typeparam>
internal sealed class ActorPlaces<T>(int max)
    where T : class
{
    private readonly Dictionary<string, Line> _lines = [];

    /// <summary>False if the saga must wait until <see cref="Leave"/> returns it.</summary>
    public bool TryTake(string definition, T saga)
    {
        if (!_lines.TryGetValue(definition, out var line))
        {
            _lines[definition] = line = new Line();
        }

        if (line.Taken >= max)
        {
            line.Waiting.Enqueue(saga);
            return false;
        }

        line.Taken++;
        return true;
    }

    /// <returns>The saga that has the place now; null if none was waiting.</returns>
    public T? Leave(string definition)
    {
        var line = _lines[definition];
        if (!line.Waiting.TryDequeue(out var next) && --line.Taken == 0)
        {
            _lines.Remove(definition);
        }

        return next;
    }

    private sealed class Line
    {
        public int Taken { get; set; }

        public Queue<T> Waiting { get; } = [];
    }
}
