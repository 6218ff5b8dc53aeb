using ActorCluster.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>
/// Runs a host's consumers. They start after all hosted services and stop before any of them, in whatever order these were registered, so
/// a handler can use them and the embedded node until it returns.
/// </summary>
internal sealed class HostedConsumers : IHostedLifecycleService, IHealthCheck, IDisposable
{
    public HostedConsumers(IEnumerable<ConsumerDefinition> definitions, IServiceProvider services, ILoggerFactory loggers)
    {
        var cluster = services.GetService<IActorCluster>()
            ?? throw new InvalidOperationException("AddConsumer needs a cluster: call AddActorCluster() or AddActorClusterClient()");
        var log = loggers.CreateLogger(ConsumerLog.Category);
        All = [.. definitions.Select(each => new TopicConsumer(each, cluster.Topics, services, new(log, each.Topic, each.Group)))];
    }

    public List<TopicConsumer> All { get; }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        All.ForEach(consumer => consumer.Start());
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.WhenAll(All.Select(each => each.StopAsync(cancellationToken)));

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = from consumer in All
                       let problem = consumer.Problem ?? (consumer.CanceledHandlers > 0 ? "a canceled handler has not returned" : null)
                       where problem is not null
                       select $"{consumer.Definition.Group} of {consumer.Definition.Topic}: {problem}";
        var text = string.Join("; ", problems);
        return Task.FromResult(text.Length == 0 ? HealthCheckResult.Healthy() : new(context.Registration.FailureStatus, text));
    }

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => All.ForEach(consumer => consumer.Abort());
}
