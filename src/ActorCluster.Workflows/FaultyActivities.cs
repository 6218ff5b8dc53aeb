using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Client.Values;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Runs a worker's activities under a test's fault mode. In any other host, the activities stay as they were registered.</summary>
internal sealed class FaultyActivities(FaultInjector faults, DataConverter values)
{
    private const string Factories = "ActivitiesByVersion";

    /// <summary>A retry is a new task to the SDK. It shows only as another call with the same instance, name and input.</summary>
    private readonly ConcurrentDictionary<(string Instance, string Name, string? Input), int> _attempts = [];

    /// <exception cref="NotSupportedException">The application uses a version of the SDK that keeps its activities elsewhere.</exception>
    public static void WrapAll(DurableTaskRegistry registry, IServiceProvider services)
    {
        if (services.GetService<FaultInjector>() is not { } faults)
        {
            return;
        }

        var factories = FactoriesOf(registry);
        var all = new FaultyActivities(faults, services.GetRequiredService<ClusterChannel>().Values);
        foreach (var key in factories.Keys.Cast<object>().ToList())
        {
            var create = (Func<IServiceProvider, ITaskActivity>)factories[key]!;
            factories[key] = new Func<IServiceProvider, ITaskActivity>(scope => new Wrapper(all, create, scope));
        }
    }

    /// <summary>The SDK has no middleware, and a replacement for its task factory is not told an activity's version.</summary>
    private static IDictionary FactoriesOf(DurableTaskRegistry registry)
    {
#pragma warning disable RS0030 // The public list of activities is read-only and lacks their versions. An unknown SDK fails below.
        var property = typeof(DurableTaskRegistry).GetProperty(Factories, BindingFlags.Instance | BindingFlags.NonPublic);
#pragma warning restore RS0030
        if (property?.GetValue(registry) is IDictionary { IsReadOnly: false } factories
            && factories.Values.Cast<object>().ToHashSet().SetEquals(registry.GetActivities().Select(each => each.Value)))
        {
            return factories;
        }

        var version = typeof(DurableTaskRegistry).Assembly.GetName().Version;
        throw new NotSupportedException(
            $"the fault mode cannot repeat activities with version {version} of the Durable Task SDK: "
            + "use the version that ActorCluster.Workflows references, or run the test without faults");
    }

    /// <summary>As on another worker, each run has services and a copy of the input of its own.</summary>
    private Task<object?> RunAsync(Wrapper activity, TaskActivityContext context, object? input)
    {
        var json = values.Serialize(input);
        var attempt = _attempts.AddOrUpdate((context.InstanceId, context.Name.Name, json), 1, (_, earlier) => earlier + 1);
        return faults.RunAsync(
            new($"activity {context.Name.Name}", attempt),
            isRepeat => activity.RunInScopeAsync(context, isRepeat ? values.Deserialize(json, activity.InputType) : input),
            context.GetCancellationToken());
    }

    private sealed class Wrapper(FaultyActivities all, Func<IServiceProvider, ITaskActivity> create, IServiceProvider services)
        : ITaskActivity
    {
        private readonly ITaskActivity _sample = create(services);

        public Type InputType => _sample.InputType;

        public Type OutputType => _sample.OutputType;

        public Task<object?> RunAsync(TaskActivityContext context, object? input) => all.RunAsync(this, context, input);

        public async Task<object?> RunInScopeAsync(TaskActivityContext context, object? input)
        {
            await using var scope = services.CreateAsyncScope();
            return await create(scope.ServiceProvider).RunAsync(context, input);
        }
    }
}
