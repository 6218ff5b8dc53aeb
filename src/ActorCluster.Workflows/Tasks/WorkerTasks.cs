using ActorCluster.Client.Values;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Transport;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// The SDK has no middleware, and its registry cannot replace an entry. So its worker is built from a second registry, which has the
/// application's names and versions with our runners around their code. Filters and options still see the application's own registry.
/// </summary>
internal sealed class WorkerTasks(IServiceProvider host)
{
    /// <summary><c>AddWorkflows</c> uses the SDK's default worker.</summary>
    private static readonly string Worker = Options.DefaultName;

    private DurableTaskRegistry Own => host.GetRequiredService<IOptionsMonitor<DurableTaskRegistry>>().Get(Worker);

    private TaskVersions Versions => LazyInitializer.EnsureInitialized(ref field, () => new(Own, host, Worker));

    /// <summary>Makes the hosted service that the SDK has registered build its worker with <see cref="ProvideTo"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(each => each.ServiceType == typeof(WorkerTasks)))
        {
            return;
        }

        var ofSdk = services.Where(each => each.ServiceType == typeof(IHostedService) && !each.IsKeyedService
            && each.ImplementationFactory?.Method.Module.Assembly == typeof(IDurableTaskWorkerBuilder).Assembly).ToList();
        if (ofSdk.Count == 0)
        {
            throw new NotSupportedException(
                "the hosted service of the Durable Task SDK's worker is missing: use the version that ActorCluster.Workflows references");
        }

        foreach (var hosted in ofSdk)
        {
            services[services.IndexOf(hosted)] = ServiceDescriptor.Singleton(typeof(IHostedService), host =>
                hosted.ImplementationFactory!(host.GetRequiredService<WorkerTasks>().ProvideTo(host, host.GetRequiredService<HeldWork>())));
        }

        services.AddSingleton<WorkerTasks>();
    }

    /// <summary>The services from which the SDK must build a worker.</summary>
    public IServiceProvider ProvideTo(IServiceProvider services, HeldWork work) =>
        new ReplacedOptions<DurableTaskRegistry>(services, Worker, Wrap(work));

    private DurableTaskRegistry Wrap(HeldWork work)
    {
        var faults = host.GetService<FaultInjector>() is { } injector
            ? new FaultyActivities(injector, host.GetRequiredService<ClusterChannel>().Values)
            : null;
        var runs = ActivatorUtilities.CreateInstance<WorkflowRuns>(host, Worker, work);
        var wrapped = new DurableTaskRegistry();
        foreach (var (name, version, create) in Versions.Orchestrators)
        {
            wrapped.AddOrchestrator(name, new TaskVersion(version), () => runs.Around(create(host)));
        }

        foreach (var activity in Versions.Activities.GroupBy(each => each.Name))
        {
            var byVersion = activity.ToDictionary(
                each => each.Version, each => faults?.Wrap(each.Create) ?? each.Create, StringComparer.OrdinalIgnoreCase);
            wrapped.AddActivity(activity.Key, scope => new ActivityRunner(byVersion, scope, () => runs.Values, work));
        }

        foreach (var (name, create) in Own.GetEntities())
        {
            wrapped.AddEntity(name, create);
        }

        return wrapped;
    }
}
