using System.Collections.Concurrent;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting.Testing;

/// <summary>The containers whose work a test clock waits for. Thread-safe.</summary>
/// <param name="own">The container that has the node.</param>
internal sealed class ClockedInstances(IServiceProvider own)
{
    private readonly ConcurrentDictionary<IServiceProvider, string?> _running = [];
    private readonly ConcurrentDictionary<string, bool> _stopped = [];

    /// <summary>Whether the test has stopped a service with a worker, and no instance of that service runs now.</summary>
    public bool IsWorkerStopped => _stopped.Keys.Except(_running.Values).Except([NameOf(own)]).Any();

    public IEnumerable<IServiceProvider> All => _running.Keys.Prepend(own);

    public void Add(IServiceProvider instance) => _running[instance] = NameOf(instance);

    public void Remove(IServiceProvider instance)
    {
        if (_running.TryRemove(instance, out var name) && name is not null && HasWorker(instance))
        {
            _stopped[name] = true;
        }
    }

    /// <summary>The service of each container that has one.</summary>
    public IEnumerable<T> Each<T>() => All.Select(instance => instance.GetService<T>()).OfType<T>();

    private static string? NameOf(IServiceProvider instance) => instance.GetService<ServiceIdentity>()?.Name;

    private static bool HasWorker(IServiceProvider instance) => instance.GetService<HostedWorker>() is not null
        || instance.GetServices<SpaceJobDefinition[]>().SelectMany(jobs => jobs).Any(job => job.IsWorker);
}
