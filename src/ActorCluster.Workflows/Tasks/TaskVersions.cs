using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>One entry of a registry. The version is empty for a task that has none.</summary>
internal sealed record RegisteredTask<T>(TaskName Name, string Version, Func<IServiceProvider, T> Create);

internal sealed record RegisteredTasks(
    List<RegisteredTask<ITaskOrchestrator>> Orchestrators, List<RegisteredTask<ITaskActivity>> Activities);

/// <summary>
/// Lists a registry with its versions. The registry shows only names and factories, and the SDK's filters only names and versions. Where a
/// name has several versions, a further registry pairs them: it refuses a duplicate, so filling one that has a version already stops at
/// that version's place.
/// </summary>
internal sealed class TaskVersions(DurableTaskRegistry registry, IServiceProvider host, string worker)
{
    private readonly DurableTaskWorkerWorkItemFilters _filters = FiltersOf(registry, host);

    /// <summary>Returns null if the registration has not brought each version again.</summary>
    public RegisteredTasks? List()
    {
        var orchestrators = _filters.Orchestrations.Select(filter => Pair(
            filter.Name,
            filter.Versions,
            all => all.GetOrchestrators(),
            (probe, version) => probe.AddOrchestrator(filter.Name, version, () => throw new NotSupportedException()))).ToList();
        var activities = _filters.Activities.Select(filter => Pair(
            filter.Name,
            filter.Versions,
            all => all.GetActivities().Select(each => KeyValuePair.Create(each.Key, ConstructedActivities.Track(each.Value))),
            (probe, version) => probe.AddActivity(filter.Name, version, () => throw new NotSupportedException()))).ToList();
        return orchestrators.Contains(null) || activities.Contains(null)
            ? null
            : new([.. orchestrators.SelectMany(each => each!)], [.. activities.SelectMany(each => each!)]);
    }

    /// <summary>The host's own filters may be the application's, or name the worker's version in place of the tasks'.</summary>
    private static DurableTaskWorkerWorkItemFilters FiltersOf(DurableTaskRegistry registry, IServiceProvider host)
    {
        var services = new ServiceCollection();
        var name = services.AddDurableTaskWorker().UseWorkItemFilters().Name;
        services.AddSingleton<IOptionsMonitor<DurableTaskRegistry>>(new ReplacedOptions<DurableTaskRegistry>(host, name, registry));
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptionsMonitor<DurableTaskWorkerWorkItemFilters>>().Get(name);
    }

    private List<RegisteredTask<T>>? Pair<T>(
        TaskName name,
        IReadOnlyList<string> versions,
        Func<DurableTaskRegistry, IEnumerable<KeyValuePair<TaskName, Func<IServiceProvider, T>>>> entriesOf,
        Action<DurableTaskRegistry, TaskVersion> add)
    {
        var entries = entriesOf(registry).Where(each => each.Key == name).ToList();
        var places = versions.DefaultIfEmpty("").Select(version => (Version: version, Index: PlaceOf(version))).ToList();
        return places.Select(place => place.Index).Order().SequenceEqual(Enumerable.Range(0, entries.Count))
            ? places.ConvertAll(place => new RegisteredTask<T>(name, place.Version, entries[place.Index].Value))
            : null;

        int PlaceOf(string version)
        {
            if (entries.Count == 1)
            {
                return 0;
            }

            var probe = new DurableTaskRegistry();
            add(probe, new TaskVersion(version));
            return FillUntilDuplicate(probe) ? entriesOf(probe).Count(each => each.Key == name) - 1 : -1;
        }
    }

    private bool FillUntilDuplicate(DurableTaskRegistry probe)
    {
        try
        {
            foreach (var step in host.GetServices<IConfigureOptions<DurableTaskRegistry>>())
            {
                (step as IConfigureNamedOptions<DurableTaskRegistry>)?.Configure(worker, probe);
            }

            foreach (var step in host.GetServices<IPostConfigureOptions<DurableTaskRegistry>>())
            {
                step.PostConfigure(worker, probe);
            }

            return false;
        }
        catch (Exception stop) when (stop is not OutOfMemoryException)
        {
            return stop is ArgumentException; // A callback that expects one run may throw anything at the second.
        }
    }
}
