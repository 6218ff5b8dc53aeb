using ActorCluster.Client.Consumers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting;

/// <summary>
/// Runs a host's consumers. They start after all hosted services and stop before any of them, in whatever order these were registered, so
/// a handler can use them and the embedded node until it returns.
/// </summary>
internal sealed class HostedConsumers : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    public HostedConsumers(IEnumerable<ConsumerDefinition> definitions, IServiceProvider services, ILoggerFactory loggers)
    {
        var cluster = services.GetService<IActorCluster>()
            ?? throw new InvalidOperationException("AddConsumer needs a cluster: call AddActorCluster() or AddActorClusterClient()");
        var log = loggers.CreateLogger(ConsumerLog.Category);
        var own = definitions.Where(each => each.Spaces is null);
        All = [.. own.Select(each => new TopicConsumer(each, cluster.Topics, services, new(log, each.Topic, each.Group)))];
    }

    public List<TopicConsumer> All { get; }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        using var ownSpace = SpaceScope.Replace(SpaceScope.Current);
        All.ForEach(consumer => consumer.Start());
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.WhenAll(All.Select(each => each.StopAsync(cancellationToken)));

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = await Task.WhenAll(All.Select(each => ProblemOfAsync(each, cancellationToken))).ConfigureAwait(false);
        var text = string.Join("; ", problems.OfType<string>());
        return text.Length == 0 ? HealthCheckResult.Healthy() : new(context.Registration.FailureStatus, text);
    }

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => All.ForEach(consumer => consumer.Abort());

    public static async Task<string?> CheckInTimeAsync(TopicConsumer consumer, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(StatusTimeout);
        try
        {
            return await consumer.CheckAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "the cluster has not reported the group's status in time";
        }
    }

    private static async Task<string?> ProblemOfAsync(TopicConsumer consumer, CancellationToken cancellation)
    {
        // The health check may be a part of a tenant's request.
        using var unscoped = SpaceScope.Replace(null);
        var problem = await CheckInTimeAsync(consumer, cancellation).ConfigureAwait(false);
        return problem is null ? null : $"{consumer.Definition.Group} of {consumer.Definition.Topic}: {problem}";
    }
}
