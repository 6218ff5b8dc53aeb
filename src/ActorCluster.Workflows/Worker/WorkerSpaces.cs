using ActorCluster.Client.Values;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows.Worker;

/// <summary>Marks a host whose worker serves a pattern of spaces.</summary>
internal sealed record WorkerSpaces(SpacePattern Pattern)
{
    public static WorkerSpaces? In(IServiceCollection services) =>
        (WorkerSpaces?)services.FirstOrDefault(service => service.ServiceType == typeof(WorkerSpaces))?.ImplementationInstance;

    /// <summary>The SDK always starts one worker with the host. This takes its place, while each space has a real one.</summary>
    public sealed class Placeholder(string name, IDurableTaskFactory factory) : DurableTaskWorker(name, factory)
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
