using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>Hosts whose consumers share one log and one record of what they have handled.</summary>
public abstract class ConsumerTestBase
{
    private protected RecordedLog Log { get; } = new();

    protected ConcurrentQueue<object> Handled { get; } = new();

    protected static async Task<HealthReportEntry> HealthAsync(IServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[ActorClusterConsumerServices.HealthCheck];

    protected static Task DrainedAsync(IActorCluster cluster) =>
        Eventually.HoldsAsync("the group has no lag", async () => await cluster.Topics.GetGroupAsync("t", "g") is { Lag: 0 });

    /// <summary>Its clock lets handlers fail.</summary>
    protected async Task<ActorClusterTestHost> StartAsync(Action<IServiceCollection>? configure = null)
    {
        var host = await ActorClusterTestHost.StartAsync(services =>
        {
            services.AddSingleton(Handled).AddSingleton<ILoggerProvider>(Log);
            configure?.Invoke(services);
        });
        host.Clock.AllowsFailures = true;
        return host;
    }

    /// <summary>Starts another host with a consumer of topic "t" in group "g", and waits until it has joined.</summary>
    protected async Task<IHost> JoinAsync<THandler>(IActorCluster cluster, Action<TopicConsumerOptions>? options = null)
        where THandler : class
    {
        var host = await new HostBuilder().ConfigureServices(services => services
            .AddSingleton(cluster).AddSingleton(Handled).AddSingleton<ILoggerProvider>(Log)
            .AddActorClusterService("test").AddConsumer<THandler>("t", "g", options)).StartAsync();
        var member = host.Services.GetRequiredService<HostedConsumers>().All[0].Member;
        await Eventually.HoldsAsync("the consumer has joined", async () =>
            await cluster.Topics.GetGroupAsync("t", "g") is { } group && group.Members.Any(each => each.Member == member));
        return host;
    }

    public abstract record AccountEvent;

    public sealed record Credited(decimal Amount) : AccountEvent;

    public sealed record Debited(decimal Amount) : AccountEvent;

    protected class Recorder<T>(ConcurrentQueue<object> handled) : ITopicHandler<T>
    {
        public Task HandleAsync(TopicEvent<T> received, CancellationToken cancellationToken) => RecordAsync(received.Data!);

        protected Task RecordAsync(object data)
        {
            handled.Enqueue(data);
            return Task.CompletedTask;
        }
    }

    protected sealed class Both(ConcurrentQueue<object> handled) : Recorder<Credited>(handled), ITopicHandler<Debited>
    {
        public Task HandleAsync(TopicEvent<Debited> received, CancellationToken cancellationToken) => RecordAsync(received.Data);
    }
}
