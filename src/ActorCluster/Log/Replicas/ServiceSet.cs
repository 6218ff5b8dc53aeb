using System.Collections.Concurrent;

namespace ActorCluster.Replicas;

/// <summary>The services that features have added to a node or a replica, by type.</summary>
internal sealed class ServiceSet
{
    private readonly ConcurrentDictionary<Type, object> _services = [];

    public T Add<T>(T service) where T : class =>
        _services.TryAdd(typeof(T), service) ? service : throw new InvalidOperationException($"{typeof(T).Name} is added twice");

    public T? Find<T>() where T : class => _services.TryGetValue(typeof(T), out var service) ? (T)service : null;

    public T Get<T>() where T : class =>
        Find<T>() ?? throw new InvalidOperationException($"no feature that has started provides {typeof(T).Name}");
}
