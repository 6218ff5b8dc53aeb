using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting;

/// <summary>
/// Runs a host's consumers. They start after all hosted services, in whatever order these were registered, so a handler can use them and
/// the embedded node. <see cref="ShutdownSequence"/> decides when they stop.
/// </summary>
internal sealed class HostedConsumers : IHostedLifecycleService, IHostedWork, IHealthCheck, IDisposable
{
    private readonly ShutdownSequence _shutdown;

    public HostedConsumers(IEnumerable<ConsumerDefinition> definitions, IServiceProvider services, ILoggerFactory loggers)
    {
        var cluster = HostCluster.In(services)
            ?? throw new InvalidOperationException("AddConsumer needs a cluster: call AddActorCluster() or AddActorClusterClient()");
        ServiceIdentity.Require(services, "handlers");
        _shutdown = services.GetRequiredService<ShutdownSequence>();
        var log = loggers.CreateLogger(ConsumerLog.Category);
        var own = definitions.Where(each => each.Spaces is null);
        All = [.. own.Select(each => new TopicConsumer(each, cluster, services, new(log, each.Topic, each.Group)))];
    }

    public List<TopicConsumer> All { get; }

    public IEnumerable<WorkPart> Unaccepted => All.Where(each => !each.HasJoined).Select(each => PartOf(each, each.Failure));

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        using var ownSpace = SpaceScope.Replace(SpaceScope.Current);
        All.ForEach(consumer => consumer.Start());
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _shutdown.StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task DrainAsync(CancellationToken hostTimeout) => Task.WhenAll(All.Select(each => each.StopAsync(hostTimeout)));

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        var claims = All.Select(each => each.Ownership).OfType<GroupOwnership>().Select(each => each.TryAsync(cancellation));
        return (await Task.WhenAll(claims).ConfigureAwait(false)).OfType<string>();
    }

    public async Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) =>
        await Task.WhenAll(All.Select(each => CheckAsync(each, cancellation))).ConfigureAwait(false);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        WorkPart.HealthOf(await CheckAsync(cancellationToken).ConfigureAwait(false), context.Registration.FailureStatus);

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose() => All.ForEach(consumer => consumer.Abort());

    private static async Task<WorkPart> CheckAsync(TopicConsumer consumer, CancellationToken cancellation)
    {
        // The health check may be a part of a tenant's request.
        using var unscoped = SpaceScope.Replace(null);
        return PartOf(consumer, await consumer.CheckAsync(cancellation).ConfigureAwait(false));
    }

    private static WorkPart PartOf(TopicConsumer consumer, WorkProblem? problem) =>
        new(PartKind.Handler, $"{consumer.Definition.Group} of {consumer.Definition.Topic}", problem);
}
