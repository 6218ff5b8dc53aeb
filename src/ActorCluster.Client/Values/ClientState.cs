using System.Collections.Concurrent;

namespace ActorCluster.Client.Values;

/// <summary>The objects that a client shares with its clients of other spaces: one of each class, made when it is first needed.</summary>
internal sealed class ClientState
{
    private readonly ConcurrentDictionary<Type, object> _byClass = new(concurrencyLevel: 1, capacity: 1);

    public T Get<T>()
        where T : class, new() => (T)_byClass.GetOrAdd(typeof(T), static _ => new T());
}
