using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Replay;

/// <summary>
/// Replays the unfinished instances of a service's workflows with the host's orchestrators. The names that the service owns tell a
/// workflow or an activity that this build has lost from one of another service.
/// </summary>
/// <param name="registrations">The host's services, from which the replay's worker gets the orchestrators' dependencies.</param>
/// <param name="host">The host, which has not started.</param>
/// <param name="worker">The name of the host's worker.</param>
internal sealed class WorkflowCheck(IServiceCollection registrations, IServiceProvider host, string worker)
{
    private static readonly string[] UnfinishedStates = ["pending", "running", "suspended"];

    private readonly DurableTaskWorkerWorkItemFilters _served =
        host.GetRequiredService<IOptionsMonitor<DurableTaskWorkerWorkItemFilters>>().Get(worker);

    private bool _hasCheckedStart;

    public async Task RunAsync(CheckRun run)
    {
        await (_hasCheckedStart ? Task.CompletedTask : CheckStartAsync(run)).ConfigureAwait(false);
        var owned = await ReadOwnedAsync(run).ConfigureAwait(false);
        var replay = new ReplayWorker(AddTasks, new() { ConfigureWorker = Configure }, run.Cluster.Calls.Values);
        await using var stopping = replay.ConfigureAwait(false);
        await replay.StartAsync(run.Cancellation).ConfigureAwait(false);
        SortedDictionary<string, (long Count, Tally Blocked, SignalCheck Signals)> byName = new(StringComparer.OrdinalIgnoreCase);
        var instances = UnfinishedStates.ToAsyncEnumerable()
            .SelectMany(state => run.Cluster.Calls.ListAsync($"/v1/workflows?status={state}", "workflows", run.Cancellation));
        await foreach (var instance in instances.ConfigureAwait(false))
        {
            var id = instance.Text("id")!;
            var name = instance.Text("name")!;
            var isServed = _served.Orchestrations.Any(each => each.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            var (count, blocked, signals) = byName.TryGetValue(name, out var known) ? known : (0, new(), new(run.Build));
            if (count == run.Sample || !(isServed || owned.Contains($"workflow '{name}'")))
            {
                continue;
            }

            byName[name] = (count + 1, blocked, signals);
            var reason = isServed
                ? await FindMismatchAsync(run, replay, id, owned, signals).ConfigureAwait(false)
                : "this build lacks the workflow";
            if (reason is not null)
            {
                blocked.Add($"{id}: {reason}");
            }

            run.ShowProgress(name, count + 1, "instances");
        }

        foreach (var (name, (count, blocked, signals)) in byName)
        {
            run.Add(name, CheckOutcome.Break, blocked, $"of {run.Amount(count, "running instances")} would block");
            var missesSignals = signals.Report(run, name);
            if (blocked.Count == 0 && !missesSignals)
            {
                run.Add(name, CheckOutcome.Ok, $"{run.Amount(count, "running instances")} can continue", count);
            }
        }
    }

    /// <summary>Before the first turn, a history lacks even its start.</summary>
    private static async Task<string?> FindBadInputAsync(CheckRun run, ReplayWorker replay, string id)
    {
        var path = $"/v1/workflows/{ApiRequest.Escape("workflow", id)}";
        if (await run.Cluster.Calls.FindAsync(path, run.Cancellation).ConfigureAwait(false) is not { } instance)
        {
            return null;
        }

        var start = new Microsoft.DurableTask.Protobuf.ExecutionStartedEvent
        {
            Name = instance.Text("name"),
            Version = instance.Text("version"),
            Input = instance.Text("input"),
            OrchestrationInstance = new() { InstanceId = id, ExecutionId = "check" },
        };
        return await replay.FindBadInputAsync(start, run.Cancellation).ConfigureAwait(false);
    }

    private async Task CheckStartAsync(CheckRun run)
    {
        _hasCheckedStart = true;
        try
        {
            await ActivityServices.RequireAsync(host).ConfigureAwait(false);
        }
        catch (InvalidOperationException mistake)
        {
            run.Add("startup", CheckOutcome.Break, $"the service would not start: {mistake.Message}");
        }
    }

    private async Task<string?> FindMismatchAsync(CheckRun run, ReplayWorker replay, string id, HashSet<string> owned, SignalCheck signals)
    {
        ExportedHistory history;
        try
        {
            history = await run.Cluster.ExportWorkflowHistoryAsync(id, run.Cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException purged) when (purged.Code == ErrorCodes.NotFound)
        {
            return null;
        }

        var turns = new HistoryReplay(history);
        if (!turns.HasTurns)
        {
            return await FindBadInputAsync(run, replay, id).ConfigureAwait(false);
        }

        if (await replay.FindMismatchAsync(turns, run.Cancellation).ConfigureAwait(false) is { } mismatch)
        {
            return mismatch;
        }

        if (replay.LastTurn is { } turn)
        {
            signals.Add(turn);
        }

        var ended = history.Events.Select(each => each.TaskCompleted?.TaskScheduledId ?? each.TaskFailed?.TaskScheduledId).ToHashSet();
        var lost = history.Events.Where(each => each.TaskScheduled is not null && !ended.Contains(each.EventId))
            .Select(each => each.TaskScheduled.Name)
            .FirstOrDefault(name => owned.Contains($"activity '{name}'")
                && !_served.Activities.Any(each => each.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
        return lost is null ? null : $"this build lacks the activity '{lost}'";
    }

    /// <summary>The names that only this service owns, such as "workflow 'Payment'".</summary>
    private async Task<HashSet<string>> ReadOwnedAsync(CheckRun run)
    {
        var own = host.GetService<ServiceIdentity>()?.Name;
        var list = own is null ? null : await run.Cluster.Calls.FindAsync(ServiceList.Path, run.Cancellation).ConfigureAwait(false);
        var names = (list?.Read<ServiceList>().Services ?? []).SelectMany(service => service.Names, (service, name) => (service.Name, name))
            .ToLookup(each => each.Name == own, each => each.name);
        return new(names[true].Except(names[false]), StringComparer.OrdinalIgnoreCase);
    }

    private void AddTasks(DurableTaskRegistry tasks)
    {
        var steps = host.GetServices<IConfigureOptions<DurableTaskRegistry>>();
        foreach (var step in steps.OfType<IConfigureNamedOptions<DurableTaskRegistry>>())
        {
            step.Configure(worker, tasks);
        }
    }

    /// <summary>The replay gets the host's other services, but none that runs, logs or speaks for the service.</summary>
    private void Configure(IDurableTaskWorkerBuilder builder)
    {
        var services = builder.Services;
        services.TryAddSingleton(host.GetRequiredService<IActorCluster>());
        HashSet<Type> taken = [typeof(IHostedService), typeof(ILoggerProvider), .. services.Select(each => each.ServiceType)];
        foreach (var each in registrations.Where(each => !taken.Contains(each.ServiceType) && !IsOurs(each.ServiceType)))
        {
            services.Add(each);
        }

        var options = host.GetRequiredService<IOptionsMonitor<DurableTaskWorkerOptions>>().Get(worker);
        var client = host.GetRequiredService<IOptionsMonitor<DurableTaskClientOptions>>().Get(worker);
        services.Configure<DurableTaskClientOptions>(builder.Name, own => own.DefaultVersion = client.DefaultVersion);
        services.Configure<DurableTaskWorkerOptions>(builder.Name, own =>
        {
            own.Versioning = options.Versioning;
            own.MaximumTimerInterval = options.MaximumTimerInterval;
        });

        static bool IsOurs(Type type) =>
            !type.IsVisible && (type.Assembly == typeof(CheckRun).Assembly || type.Assembly == typeof(WorkflowCheck).Assembly);
    }
}
