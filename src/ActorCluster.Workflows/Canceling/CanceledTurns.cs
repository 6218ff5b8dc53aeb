using System.Collections.Concurrent;
using ActorCluster.Workflows.Legacy.Canceling;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Canceling;

/// <summary>Addresses the turns of canceled instances to the <see cref="CancelOrchestrator"/>. Thread-safe.</summary>
internal sealed class CanceledTurns(IServiceProvider services, string worker)
{
    private readonly ConcurrentDictionary<(string Name, string Version), int?> _places = [];

    private DurableTaskRegistry Registry => services.GetRequiredService<IOptionsMonitor<DurableTaskRegistry>>().Get(worker);

    public static void HideOrchestrator(P.WorkItemFilters? filters)
    {
        if (filters?.Orchestrations.FirstOrDefault(each => each.Name == CancelOrchestrator.Name) is { } own)
        {
            filters.Orchestrations.Remove(own);
        }
    }

    /// <summary>If a worker without this class has read the notice, it has not sent it back. The history then needs its rules.</summary>
    public void Redirect(P.OrchestratorRequest turn)
    {
        var isCanceled = turn.NewEvents.Any(each => each.EventRaised?.Name == CanceledRun.NoticeEvent)
            || turn.PastEvents.Any(each => each.EventSent?.Name == CanceledRun.NoticeEvent);
        if (!isCanceled || turn.PastEvents.FirstOrDefault(each => each.ExecutionStarted is not null) is not { } first)
        {
            return;
        }

        var start = first.ExecutionStarted;
        if (_places.GetOrAdd((start.Name, start.Version ?? ""), key => PlaceOf(key.Name, key.Version)) is { } place)
        {
            var parent = start.ParentInstance;
            var canceled = new CanceledTurn(
                start.Name, place, parent?.Name, parent?.OrchestrationInstance.InstanceId, EarlierCanceledRun.StepsOf(turn));
            var redirected = first.Clone();
            redirected.ExecutionStarted.Name = CancelOrchestrator.Name;
            redirected.ExecutionStarted.ParentInstance = canceled.AsParent();
            turn.PastEvents[turn.PastEvents.IndexOf(first)] = redirected;
        }
    }

    private static int CountIn(DurableTaskRegistry registry, TaskName name) => registry.GetOrchestrators().Count(each => each.Key == name);

    /// <summary>Null if the worker lacks the orchestrator, which the SDK then reports.</summary>
    private int? PlaceOf(string name, string version)
    {
        if (CountIn(Registry, name) == 1)
        {
            return 0;
        }

        // A registry lists no versions, but refuses a duplicate. So filling one that has this version already stops at its place.
        var probe = new DurableTaskRegistry().AddOrchestrator(name, new TaskVersion(version), () => throw new NotSupportedException());
        var steps = services.GetServices<IConfigureOptions<DurableTaskRegistry>>().OfType<IConfigureNamedOptions<DurableTaskRegistry>>();
        try
        {
            steps.ToList().ForEach(step => step.Configure(worker, probe));
            return null;
        }
        catch (ArgumentException)
        {
            return CountIn(probe, name) - 1;
        }
    }
}
