using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Machine;

namespace ActorCluster.ActorStores;

/// <summary>
/// Wakes the live queries of a persistence ID, a tag or a whole store. Names share a fixed number of signals, so that queries which have
/// ended leave nothing behind; a query that is woken for another name finds nothing and asks again.
/// </summary>
internal sealed class ActorNews
{
    private const int Slots = 16_384;

    private Signal?[]? _signals;

    /// <summary>Take it before reading the state.</summary>
    /// <param name="name">A persistence ID or a tag; null for any change of the store.</param>
    public Signal Next(string store, string? name)
    {
        var signals = LazyInitializer.EnsureInitialized(ref _signals, () => new Signal?[Slots]);
        var fresh = new Signal();
        return Interlocked.CompareExchange(ref signals[SlotOf(store, name)], fresh, null) ?? fresh;
    }

    public void Applied(Command command)
    {
        if (Volatile.Read(ref _signals) is null || command.Operations is not [ChangeActors changed])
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

    private static uint SlotOf(string store, string? name) => (uint)HashCode.Combine(store, name) % Slots;

    private void Raise(string store, string? name) => Interlocked.Exchange(ref _signals![SlotOf(store, name)], null)?.Raise();
}
