using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting;

/// <summary>
/// A node validates its host before it takes over. If a singleton has asked for the node, that happens inside the container, which then
/// refuses to make that singleton again. Take <c>Mailer(ClusterNode)</c>, which a hosted service and an activity both use: making the
/// hosted service resolves Mailer, which resolves the node, which validates the activity, which needs Mailer.
/// <para>
/// The container throws the same type of exception as for a real mistake. So its failure is excused only while the node is being resolved,
/// and only if it can plan the service's constructors. The host's own start still finds a cycle through a factory.
/// </para>
/// </summary>
internal static class NodeResolution
{
    private static readonly AsyncLocal<bool> InProgress = new();

    /// <summary>Whether this flow validates a host for a node that one of the host's services is waiting for.</summary>
    public static bool IsInProgress
    {
        get => InProgress.Value;
        set => InProgress.Value = value;
    }

    public static void AddTo(IServiceCollection services) =>
        services.AddTransient(typeof(Plan<>)).AddTransient<PlanEnd>(_ => throw new PlannedException());

    /// <summary>Whether a failure may only mean that the container is already making a singleton.</summary>
    public static bool Excuses(Exception failure) => IsInProgress && ScopedInstance.IsOfContainer(failure) && !IsMissingService(failure);

    /// <summary>Returns services that throw a <see cref="NodeNeededException"/> instead of an excused failure.</summary>
    public static IServiceProvider Watch(IServiceProvider scope) => IsInProgress ? new WatchedServices(scope) : scope;

    /// <summary>A factory's <c>GetRequiredService</c> throws from the abstractions, and no plan can see into a factory.</summary>
    private static bool IsMissingService(Exception failure) => failure.Source == typeof(IServiceCollection).Assembly.GetName().Name;

    private sealed class WatchedServices(IServiceProvider scope) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType)
        {
            try
            {
                return scope.GetService(serviceType);
            }
            catch (InvalidOperationException failure) when (Excuses(failure))
            {
                RequirePlan(serviceType);
                throw new NodeNeededException(failure);
            }
        }

        public object? GetKeyedService(Type serviceType, object? serviceKey)
        {
            try
            {
                return ((IKeyedServiceProvider)scope).GetKeyedService(serviceType, serviceKey);
            }
            catch (InvalidOperationException failure) when (Excuses(failure))
            {
                // A plan cannot name a key.
                throw new NodeNeededException(failure);
            }
        }

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            GetKeyedService(serviceType, serviceKey) ?? scope.GetRequiredKeyedService(serviceType, serviceKey);

        /// <exception cref="InvalidOperationException">A registration is missing, or constructors form a cycle.</exception>
        private void RequirePlan(Type serviceType)
        {
            try
            {
                scope.GetService(typeof(Plan<>).MakeGenericType(serviceType));
            }
            catch (PlannedException)
            {
                // The container has found every constructor.
            }
        }
    }

    /// <summary>The container plans all arguments before it makes the first, which throws. So it never makes the service.</summary>
    private sealed record Plan<T>(PlanEnd End, T Service);

    private sealed class PlanEnd;

    private sealed class PlannedException : Exception;
}

/// <summary>Ends the validation of a service that cannot be made before the node has started.</summary>
internal sealed class NodeNeededException(Exception? cause = null)
    : Exception("a service needs the node while the host is validated for its takeover", cause);
