using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Relay;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>The services that a context's outbox, inbox, tables and projections share.</summary>
internal static class DatabaseWiring
{
    public static void GuardContext<TContext>(this IServiceCollection services)
        where TContext : DbContext
    {
        if (services.Any(each => each.ServiceType == typeof(TenantGuard) && Equals(each.ServiceKey, typeof(TContext))))
        {
            return;
        }

        services.AddKeyedSingleton(typeof(TContext), (host, _) =>
            new DatabaseAncestry(DatabaseOf<TContext>(host), () => HostCluster.In(host)?.Client, LogOf(host))
            {
                Adopted = host.GetService<IConfiguration>()?[DatabaseAncestry.Setting],
                HasKnownPositionAsync = cancellation =>
                    host.GetKeyedService<ProjectionSet>(typeof(TContext))?.HasKnownPositionAsync(cancellation) ?? Task.FromResult(true),
            });
        UnsavedChanges<TContext>.AddTo(services);
        services.AddSingleton<IClusterMemory>(AncestryOf<TContext>);
        services.AddSingleton<IHostedService>(host => new ProviderWarning(DatabaseOf<TContext>(host), LogOf(host)));
        services.AddKeyedSingleton(typeof(TContext), (host, _) =>
            new TenantGuard(new(() => HostCluster.In(host)?.Client, TimeOf(host), LogOf(host))));
        services.ConfigureDbContext<TContext>((host, options) => options.AddInterceptors(
            host.GetRequiredKeyedService<TenantGuard>(typeof(TContext)), SharedTableGuard.Instance, ResetGuard.Instance));
    }

    public static void ReapTransactions<TContext>(this IServiceCollection services)
    {
        if (services.Any(each => each.ServiceType == typeof(TransactionReaper) && Equals(each.ServiceKey, typeof(TContext))))
        {
            return;
        }

        services.AddKeyedSingleton(typeof(TContext), (host, _) =>
            new TransactionReaper(DatabaseOf<TContext>(host), InstanceOf(host), TimeOf(host), LoggersOf(host)));
        services.AddWorkers(host => [host.GetRequiredKeyedService<TransactionReaper>(typeof(TContext))]);
    }

    public static void AddOnce<T>(this IServiceCollection services, Func<IServiceProvider, T> create)
        where T : class
    {
        if (services.Any(each => each.ServiceType == typeof(T)))
        {
            throw new InvalidOperationException($"{typeof(T)} is registered twice");
        }

        services.AddSingleton(create);
    }

    public static IServiceCollection AddWorker(this IServiceCollection services, Func<IServiceProvider, ILoggerFactory, Worker> create) =>
        services.AddWorkers(host => [create(host, LoggersOf(host))]);

    public static IServiceCollection AddWorkers(this IServiceCollection services, Func<IServiceProvider, Worker[]> create)
    {
        if (ShutdownSequence.TryAdd<HostedWorkers>(services))
        {
            services.AddHealthChecks().AddCheck<HostedWorkers>(DbContextServices.HealthCheck, HealthStatus.Degraded);
        }

        return services.AddSingleton(create);
    }

    public static Database DatabaseOf<TContext>(IServiceProvider provider) =>
        new(provider.GetRequiredService<IServiceScopeFactory>(), typeof(TContext))
        {
            RequireOwnClusterAsync = cancellation => AncestryOf<TContext>(provider).RequireAsync(cancellation),
            File = provider.GetKeyedService<LocalFile>(typeof(TContext)),
        };

    public static RelayedDatabase RelayedOf<TContext>(IServiceProvider provider) =>
        provider.GetRequiredKeyedService<RelayedDatabase>(typeof(TContext));

    public static InstanceReporter InstanceOf(IServiceProvider provider)
    {
        ServiceIdentity.Require(provider, "tables or projections");
        return provider.GetRequiredService<InstanceReporter>();
    }

    public static ILoggerFactory LoggersOf(IServiceProvider provider) =>
        provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;

    public static ILogger LogOf(IServiceProvider provider) => LoggersOf(provider).CreateLogger(Worker.TelemetryName);

    public static HostCluster ClusterOf(IServiceProvider provider) => HostCluster.In(provider)
        ?? throw new InvalidOperationException("the host has no cluster: call AddActorCluster() or AddActorClusterClient()");

    /// <summary>A mock has no client with the host's registrations.</summary>
    public static EventHeaders HeadersOf(IServiceProvider provider) =>
        ClusterOf(provider).Client is { } client ? EventHeaders.Of(client.Calls) : HeaderRegistration.Fill(new(), provider);

    public static TimeProvider TimeOf(IServiceProvider provider) => provider.GetService<TimeProvider>() ?? TimeProvider.System;

    private static DatabaseAncestry AncestryOf<TContext>(IServiceProvider provider) =>
        provider.GetRequiredKeyedService<DatabaseAncestry>(typeof(TContext));
}
