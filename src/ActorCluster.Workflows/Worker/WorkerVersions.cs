using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Worker;

/// <summary>Finds the versions that a worker has. Tasks that are registered with versions have exactly those, by their filters.</summary>
internal static class WorkerVersions
{
    /// <summary>
    /// The newest version of the other tasks: the worker's, or else the one that the host gives new instances. Without either, it is empty.
    /// Null for a worker that has only activities and declares nothing, which serves the workflows of other programs in any version.
    /// </summary>
    public static string? NewestOf(IServiceProvider services, string worker)
    {
        var versioning = OptionsOf<DurableTaskWorkerOptions>().Versioning;
        string?[] declared = [versioning?.Version, versioning?.DefaultVersion, OptionsOf<DurableTaskClientOptions>().DefaultVersion];
        var hasOnlyActivities = OptionsOf<DurableTaskWorkerWorkItemFilters>() is { Orchestrations.Count: 0, Activities.Count: > 0 };
        return Array.Find(declared, version => !string.IsNullOrEmpty(version)) ?? (hasOnlyActivities ? null : "");

        T OptionsOf<T>() => services.GetRequiredService<IOptionsMonitor<T>>().Get(worker);
    }
}
