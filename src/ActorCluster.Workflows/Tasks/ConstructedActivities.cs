using ActorCluster.Hosting;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// The activities that the worker has constructed in one scope, which disposes of them. The container disposes of a registered class, and
/// an object from the application's own factory may be shared.
/// </summary>
internal sealed class ConstructedActivities : IAsyncDisposable
{
    private readonly List<ITaskActivity> _activities = [];

    /// <summary>The SDK's factory for a class asks the container first, and constructs the class if that has none.</summary>
    public static Func<IServiceProvider, ITaskActivity> Track(Func<IServiceProvider, ITaskActivity> create) => scope =>
    {
        var asked = new AskedProvider(scope);
        var activity = create(asked);
        if (activity is IDisposable or IAsyncDisposable && asked.FirstMissing == activity.GetType())
        {
            // The scope disposes of its latest service first, so the activity can still use its own.
            scope.GetRequiredService<ConstructedActivities>()._activities.Add(activity);
        }

        return activity;
    };

    public async ValueTask DisposeAsync()
    {
        foreach (var activity in _activities)
        {
            await ScopedInstance.DisposeAsync(activity).ConfigureAwait(false);
        }
    }

    private sealed class AskedProvider(IServiceProvider scope) : IKeyedServiceProvider
    {
        public Type? FirstMissing { get; private set; }

        public object? GetService(Type serviceType)
        {
            var service = scope.GetService(serviceType);
            FirstMissing ??= service is null ? serviceType : null;
            return service;
        }

        public object? GetKeyedService(Type serviceType, object? serviceKey) =>
            ((IKeyedServiceProvider)scope).GetKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            scope.GetRequiredKeyedService(serviceType, serviceKey);
    }
}
