using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Canceling;

/// <summary>
/// Makes the SDK run the turns of canceled instances as a <see cref="CanceledRun"/>. The SDK has no middleware. So each orchestrator is
/// registered a second time, as "Order (canceled 0)", and such a turn gets that name. The cluster never sees it. Thread-safe.
/// </summary>
internal sealed class CanceledTurns(IServiceProvider services, string worker)
{
    private const string Suffix = " (canceled ";

    /// <summary>Compares keys by reference. Each turn gets its own copy of the instance's ID, which the SDK passes to the code.</summary>
    private static readonly ConditionalWeakTable<string, SwallowedThrows> ByTurn = [];

    private readonly ConcurrentDictionary<(string Name, string Version), int?> _places = [];

    private DurableTaskRegistry Registry => services.GetRequiredService<IOptionsMonitor<DurableTaskRegistry>>().Get(worker);

    /// <summary>The number in the second name is the orchestrator's place among the versions of its name.</summary>
    public static void Register(DurableTaskRegistry registry, IServiceProvider services)
    {
        var all = registry.GetOrchestrators().ToList();
        if (all.Exists(each => IsSecondName(each.Key.Name)))
        {
            return; // The host has called AddWorkflows before.
        }

        foreach (var (place, (name, create)) in all.GroupBy(each => each.Key).SelectMany(versions => versions.Index()))
        {
            registry.AddOrchestrator(SecondName(name.Name, place), () => new Wrapper(create(services)));
        }
    }

    public static string WithoutSuffix(string name) => name[..name.LastIndexOf(Suffix, StringComparison.Ordinal)];

    public static void HideSecondNames(P.WorkItemFilters? filters)
    {
        foreach (var second in filters?.Orchestrations.Where(each => IsSecondName(each.Name)).ToList() ?? [])
        {
            filters!.Orchestrations.Remove(second);
        }
    }

    /// <summary>If a worker without this class has read the notice, it has not sent it back. The history then needs its rules.</summary>
    public async Task RedirectAsync(P.OrchestratorRequest turn)
    {
        var isCanceled = turn.NewEvents.Any(each => each.EventRaised?.Name == CanceledRun.NoticeEvent)
            || turn.PastEvents.Any(each => each.EventSent?.Name == CanceledRun.NoticeEvent);
        if (!isCanceled || turn.PastEvents.FirstOrDefault(each => each.ExecutionStarted is not null) is not { } first)
        {
            return;
        }

        var start = first.ExecutionStarted;
        var isDryRun = IsSecondName(start.Name);
        if (!isDryRun && _places.GetOrAdd((start.Name, start.Version ?? ""), key => PlaceOf(key.Name, key.Version)) is { } place)
        {
            var renamed = first.Clone();
            renamed.ExecutionStarted.Name = SecondName(start.Name, place);
            turn.PastEvents[turn.PastEvents.IndexOf(first)] = renamed;

            var instance = renamed.ExecutionStarted.OrchestrationInstance;
            instance.InstanceId = new string(instance.InstanceId.AsSpan());
            await FindSwallowedAsync(turn, renamed.ExecutionStarted.Name, ByTurn.GetOrCreateValue(instance.InstanceId))
                .ConfigureAwait(false);
        }
    }

    private static string SecondName(string name, int place) => $"{name}{Suffix}{place})";

    private static bool IsSecondName(string name) => name.Contains(Suffix, StringComparison.Ordinal);

    private static int CountIn(DurableTaskRegistry registry, TaskName name) => registry.GetOrchestrators().Count(each => each.Key == name);

    /// <summary>Reads the history only up to the cancel event, so that all later turns get the same result.</summary>
    private Task FindSwallowedAsync(P.OrchestratorRequest turn, string name, SwallowedThrows swallowed)
    {
        List<P.HistoryEvent> events = [.. turn.PastEvents, .. turn.NewEvents];
        var cancel = events.FindIndex(each => each.EventRaised?.Name == OrchestratorState.CancelEvent);
        if (cancel < 0)
        {
            return Task.CompletedTask;
        }

        var history = new P.OrchestratorRequest
        {
            InstanceId = turn.InstanceId,
            ExecutionId = turn.ExecutionId,
            EntityParameters = turn.EntityParameters,
            PastEvents = { events.Take(cancel + 1) },
        };
        var create = Registry.GetOrchestrators().First(each => each.Key == name).Value;
        var options = services.GetRequiredService<IOptionsMonitor<DurableTaskWorkerOptions>>().Get(worker);
        return swallowed.FindAsync(history, name, dry => ((Wrapper)create(services)).For(dry), options);
    }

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

    private sealed class Wrapper(ITaskOrchestrator code, DryRun? dry = null) : ITaskOrchestrator
    {
        public Type InputType => code.InputType;

        public Type OutputType => code.OutputType;

        public Wrapper For(DryRun run) => new(code, run);

        public Task<object?> RunAsync(TaskOrchestrationContext context, object? input) =>
            CanceledRun.RunAsync(code, context, input, ByTurn.GetOrCreateValue(context.InstanceId), dry);
    }
}
