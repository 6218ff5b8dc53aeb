using ActorCluster.Hosting;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.Workflows;

/// <summary>
/// Connects Microsoft's Durable Task SDK to the host's cluster: the embedded node of <c>AddActorCluster</c>, the nodes of
/// <c>AddActorClusterClient</c> with their failover, TLS and user, or a test node. Values are serialized as in all other features, unless
/// the host has a <see cref="DataConverter"/> service.
/// </summary>
public static class WorkflowServices
{
    /// <summary>Adds a worker and a <see cref="DurableTaskClient"/>. The worker receives only work for its own tasks.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="tasks">Registers orchestrators, activities and entities.</param>
    /// <returns>The worker's builder, for the SDK's options such as versions and concurrency.</returns>
    public static IDurableTaskWorkerBuilder AddWorkflows(this IServiceCollection services, Action<DurableTaskRegistry> tasks)
    {
        ArgumentNullException.ThrowIfNull(tasks);
        services.AddWorkflowClient();
        services.TryAddSingleton<HostedWorker>();
        var worker = services.AddDurableTaskWorker().UseGrpc().AddTasks(tasks).UseWorkItemFilters();
        services.AddOptions<GrpcDurableTaskWorkerOptions>(worker.Name)
            .Configure<ClusterChannel>((options, channel) => options.CallInvoker = channel.Invoker);
        services.AddOptions<DurableTaskWorkerOptions>(worker.Name)
            .Configure<ClusterChannel>((options, channel) => (options.DataConverter, options.EnableEntitySupport) = (channel.Values, true));
        services.AddOptions<DurableTaskRegistry>(worker.Name).PostConfigure<IServiceProvider>(FaultyActivities.WrapAll);
        return worker;
    }

    /// <summary>Adds only a <see cref="DurableTaskClient"/>, for a program that starts and controls workflows but runs none.</summary>
    /// <param name="services">The host's services.</param>
    /// <returns>The client's builder, for the SDK's options such as the default version.</returns>
    public static IDurableTaskClientBuilder AddWorkflowClient(this IServiceCollection services)
    {
        services.TryAddSingleton<ClusterChannel>();
        var client = services.AddDurableTaskClient().UseGrpc();
        services.AddOptions<GrpcDurableTaskClientOptions>(client.Name)
            .Configure<ClusterChannel>((options, channel) => options.CallInvoker = channel.Invoker);
        services.AddOptions<DurableTaskClientOptions>(client.Name)
            .Configure<ClusterChannel>((options, channel) => (options.DataConverter, options.EnableEntitySupport) = (channel.Values, true));
        return client;
    }
}
