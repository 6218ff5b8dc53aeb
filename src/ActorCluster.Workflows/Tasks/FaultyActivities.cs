using System.Collections.Concurrent;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Values;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Runs a worker's activities under a test's fault mode.</summary>
internal sealed class FaultyActivities(FaultInjector faults, DataConverter values)
{
    /// <summary>A retry is a new task to the SDK. It shows only as another call with the same instance, name and input.</summary>
    private readonly ConcurrentDictionary<(string Instance, string Name, string? Input), int> _attempts = [];

    public Func<IServiceProvider, ITaskActivity> Wrap(Func<IServiceProvider, ITaskActivity> create) =>
        scope => new Wrapper(this, create, scope);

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
            var result = await create(scope.ServiceProvider).RunAsync(context, input);
            IUnsavedWork.RequireNone(scope.ServiceProvider, "activity");
            return result;
        }
    }
}
