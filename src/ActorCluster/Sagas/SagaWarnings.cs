namespace ActorCluster.Sagas;

/// <summary>
/// What the leader has noticed of sagas in C#, for the node's status. The texts are shown without a login, so they quote neither IDs nor
/// data. Safe for use by many threads at once.
/// </summary>
internal sealed class SagaWarnings(TimeProvider time)
{
    private const int MaxShown = 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, DateTimeOffset> _shownUntil = [];

    public void Show(string text, TimeSpan duration)
    {
        lock (_gate)
        {
            if (time.GetUtcNow() + duration is var until && until > _shownUntil.GetValueOrDefault(text))
            {
                _shownUntil[text] = until;
            }
        }
    }

    public string[] Current()
    {
        lock (_gate)
        {
            foreach (var over in _shownUntil.Where(each => each.Value <= time.GetUtcNow()))
            {
                _shownUntil.Remove(over.Key);
            }

            return [.. _shownUntil.Keys.Take(MaxShown)];
        }
    }
}
