using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Machine;

namespace ActorCluster.View;

/// <summary>Wakes the live queries of a persistence ID, a tag or a whole store.</summary>
internal sealed class QuerySignals
{
    private readonly Signals _signals = new();
    private volatile bool _hasHadQueries;

    /// <summary>Take it before reading the state.</summary>
    /// <param name="name">A persistence ID or a tag; null for any change of the store.</param>
    public Signals.Signal Next(string store, string? name)
    {
        _hasHadQueries = true;
        return _signals.Next($"{store}/{name}");
    }

    public void Applied(Command command)
    {
        if (!_hasHadQueries || command.Operations is not [ChangeActors changed])
        {
            return;
        }

        Raise(changed.Store, null);
        foreach (var append in changed.Changes.OfType<AppendEvents>())
        {
            Raise(changed.Store, append.Id);
            foreach (var tag in append.Events.SelectMany(each => each.Tags))
            {
                Raise(changed.Store, tag);
            }
        }
    }

    /// <summary>A snapshot has replaced the state, so anything may have changed.</summary>
    public void Replaced() => _signals.RaiseAll();

    private void Raise(string store, string? name) => _signals.Raise($"{store}/{name}");
}
