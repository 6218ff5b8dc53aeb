using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// The namespace of AddActorCluster, so that an application keeps its usings when it moves between embedded and remote.
namespace ActorCluster.Hosting;

/// <summary>
/// Provides <see cref="IActorCluster"/> and its parts, such as <see cref="IKeysClient"/>, over the network, with a health check named
/// "actorcluster". Invalid settings fail the host's start; an unreachable cluster does not. The last registration wins.
/// </summary>
public static class ActorClusterClientServices
{
    /// <summary>
    /// Adds a client with the host's configuration: the connection string <c>ActorCluster</c>, and the section
    /// <c>ActorClusterClient</c>, whose values take precedence.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="json">How the application's values are serialized; null: the defaults.</param>
    public static IServiceCollection AddActorClusterClient(this IServiceCollection services, JsonSerializerOptions? json = null) =>
        services.AddActorClusterClient(provider => ClientConfiguration.OfHost(provider.GetService<IConfiguration>()).ToOptions(json))
            .AddSingleton(new ClientJson(json))
            .AddSingleton(provider => new ClientSpace(ClientConfiguration.OfHost(provider.GetService<IConfiguration>()).Space));

    /// <summary>Adds a client of the given nodes.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="connectionString">
    /// Endpoints, such as <c>n1:2379,n2:2379</c>, or properties of <see cref="ActorClusterClientOptions"/>, such as
    /// <c>Endpoints=n1:2379,n2:2379;User=shop;Password=secret</c>.
    /// </param>
    /// <param name="json">How the application's values are serialized; null: the defaults.</param>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    public static IServiceCollection AddActorClusterClient(
        this IServiceCollection services, string connectionString, JsonSerializerOptions? json = null) =>
        services.AddActorClusterClient(new ClientConfiguration().Add(connectionString).ToOptions(json));

    /// <summary>Adds a client with settings from a configuration.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configuration">A section with properties of <see cref="ActorClusterClientOptions"/>, or a whole configuration.</param>
    /// <param name="json">How the application's values are serialized; null: the defaults.</param>
    public static IServiceCollection AddActorClusterClient(
        this IServiceCollection services, IConfiguration configuration, JsonSerializerOptions? json = null) =>
        services.AddActorClusterClient(_ => configuration is IConfigurationSection section
            ? new ClientConfiguration().Add(section).ToOptions(json)
            : ClientConfiguration.OfHost(configuration).ToOptions(json)).AddSingleton(new ClientJson(json));

    /// <summary>Adds a client with these options.</summary>
    public static IServiceCollection AddActorClusterClient(this IServiceCollection services, ActorClusterClientOptions options) =>
        services.AddActorClusterClient(_ => options);

    /// <summary>Adds a client whose options depend on other services.</summary>
    public static IServiceCollection AddActorClusterClient(
        this IServiceCollection services, Func<IServiceProvider, ActorClusterClientOptions> options)
    {
        services.AddClusterApi(provider =>
        {
            var client = new ActorClusterClient(options(provider).ToCalls() with { FollowsScope = true });
            var log = provider.GetService<ILogger<ActorClusterClient>>();
            client.OwnTopics.Warn = (path, warning) => log?.LogWarning("{Path}: {Warning}", path, warning);
            return client;
        });
        services.AddSingleton(provider => new ClientJson(options(provider).Json));
        services.AddSingleton(provider => new ClientSpace(options(provider).Space));
        ClusterHealthCheck.AddTo(services);
        return services.AddHostedService<SettingsCheck>();
    }

    /// <summary>The parts come from the registered root, so a test that replaces the root replaces them too.</summary>
    internal static void AddClusterApi(this IServiceCollection services, Func<IServiceProvider, ActorClusterClient> create)
    {
        services.TryAddSingleton<CheckedCluster>();
        services.TryAddSingleton<HostCluster.Made>();
        services.AddSingleton<IActorCluster>(provider =>
        {
            JsonReflection.Require();
            var client = provider.GetRequiredService<CheckedCluster>().Client ?? create(provider);
            Configure(client.Calls.State, provider);
            if (provider.GetService<ServiceIdentity>() is not null)
            {
                client.Calls.Gate.CloseUntil(cancellation => provider.GetRequiredService<ServiceContract>().RequireAsync(cancellation));
            }

            provider.GetRequiredService<HostCluster.Made>().Client = client;
            return client;
        });
        foreach (var part in typeof(IActorCluster).GetProperties())
        {
            services.TryAddSingleton(part.PropertyType, provider => part.GetValue(provider.GetRequiredService<IActorCluster>())!);
        }
    }

    private static void Configure(ClientState state, IServiceProvider provider)
    {
        state.Get<AggregateWarnings>().Log = provider.GetService<ILogger<ActorClusterClient>>();
        var cache = state.Get<AggregateCache>();
        cache.MaxBytes = provider.GetService<AggregateCacheSize>()?.MaxBytes ?? cache.MaxBytes;
        HeaderRegistration.Fill(state.Get<EventHeaders>(), provider);
        state.Get<RequestIds>().Service = provider.GetService<ServiceIdentity>()?.Name;
        state.Get<WriteClaims>().Claim = provider.GetService<ServiceClaims>()?.Next(isFirst: true);
        state.Get<Refusals>().Declared = [.. provider.GetServices<DeclaredRefusal>()];
        foreach (var registered in provider.GetServices<RegisteredAggregate>())
        {
            state.Get<AppendGuard>().Register(registered.Topic, registered.Class);
        }
    }

    /// <summary>Creates the client when the host starts, so that invalid settings do not wait for the first request.</summary>
    private sealed class SettingsCheck(IServiceProvider services) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(services.GetRequiredService<IActorCluster>());

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
