using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Values;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using static ActorCluster.EntityFrameworkCore.DatabaseWiring;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Gives a <see cref="DbContext"/> a database that needs no care.</summary>
public static class LocalTablesServices
{
    /// <summary>
    /// Registers a context whose aggregate tables and projections are in a SQLite file of this instance alone, and adds
    /// <see cref="DbProjections{TContext}"/>. The instance fills a new file from the events if the old one is missing or damaged, or was
    /// made for another model or another version of a projection. Only projections can write to it.
    /// </summary>
    /// <remarks>
    /// The file is in the folder of an embedded node. A client names a folder in <see cref="ActorClusterServiceOptions.TablesFolder"/>.
    /// The context's model needs <see cref="ActorClusterTables.AddActorClusterTables"/>.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="spaces">Those of the aggregate tables, for example <c>tenant-*,demo</c>; null: the space of the host's client.</param>
    /// <exception cref="InvalidOperationException">The context has tables already, or another one with its name has local ones.</exception>
    public static IServiceCollection AddLocalTables<TContext>(this IServiceCollection services, string? spaces = null)
        where TContext : DbContext
    {
        var key = typeof(TContext);
        var pattern = spaces is null ? null : new SpacePattern(spaces);
        if (services.Any(each => each.ServiceType == typeof(LocalContext) && ((LocalContext)each.ImplementationInstance!).Name == key.Name))
        {
            throw new InvalidOperationException($"AddLocalTables was called twice for contexts named {key.Name}");
        }

        services.AddSingleton(new LocalContext(key.Name));
        services.TryAddSingleton(host =>
            new LocalFolder(() => ChooseFolder(host), [.. host.GetServices<LocalContext>().Select(each => each.Name)]));
        services.AddKeyedSingleton(key, (host, _) => NewFile<TContext>(host));
        services.AddDbContext<TContext>(ServiceLifetime.Scoped, optionsLifetime: ServiceLifetime.Singleton);
        services.ConfigureDbContext<TContext>((host, options) => options.UseSqlite(LocalConnections.Unopened)
            .AddInterceptors(new LocalConnections(new(() => host.GetRequiredKeyedService<LocalFile>(key)))));

        services.AddKeyedSingleton(key, (host, _) => NewStart<TContext>(host));
        services.AddSingleton<IHostedService>(StartOf).AddSingleton<IHostedWork>(StartOf);
        CheckedPart.Add(services, host => [new(CheckStage.Tables, key.Name, Spaces: null, run => StartOf(host).CheckAsync(run))]);
        if (pattern is not null)
        {
            services.AddWorker((host, loggers) =>
                new DeletedSpaces(DatabaseOf<TContext>(host), host.GetRequiredKeyedService<ProjectionSet>(key), TimeOf(host), loggers));
        }

        return services.KeepAggregateTables<TContext>(pattern, isRequired: pattern is not null);

        LocalStart StartOf(IServiceProvider host) => host.GetRequiredKeyedService<LocalStart>(key);
    }

    /// <returns>Null for a temporary folder.</returns>
    private static string? ChooseFolder(IServiceProvider host)
    {
        var isTest = ClusterOf(host).Client?.Calls.Skipping is not null;
        if (host.GetService<EmbeddedCluster>() is { } node)
        {
            return isTest ? null : Path.Combine(node.FindFolder(), "tables");
        }

        if (host.GetRequiredService<ServiceIdentity>().Options.TablesFolder is { } named)
        {
            return Path.GetFullPath(Path.Combine(host.GetService<IHostEnvironment>()?.ContentRootPath ?? "", named));
        }

        return isTest ? null : throw new InvalidOperationException(
            "a host without an embedded node must name a folder for its local tables, one for each instance: "
            + "set ActorClusterService:TablesFolder");
    }

    private static LocalFile NewFile<TContext>(IServiceProvider host)
        where TContext : DbContext
    {
        var folder = host.GetRequiredService<LocalFolder>();
        return new(typeof(TContext).Name, folder, Choose, LogOf(host))
        {
            Instance = ServiceIdentity.Require(host, "tables or projections").Instance,
        };

        ChosenFile Choose()
        {
            var projections = host.GetRequiredKeyedService<ProjectionSet>(typeof(TContext));
            var space = new SpaceRule(ClusterOf(host), served: null).Own;
            using var scope = host.CreateScope();
            var db = scope.ServiceProvider.GetRequiredService<TContext>();
            var code = LocalFingerprint.Of(db, projections.All, space, projections.IsDevelopment);
            return new FileChoice(db, folder, LogOf(host)).Choose(code);
        }
    }

    private static LocalStart NewStart<TContext>(IServiceProvider host)
        where TContext : DbContext
    {
        var registered = host.GetRequiredService<IServiceProviderIsService>();
        (string Name, Type Type)[] parts = [("outbox", typeof(Outbox<TContext>)), ("inbox", typeof(Inbox<TContext>))];
        var projections = host.GetRequiredKeyedService<ProjectionSet>(typeof(TContext));
        return new(DatabaseOf<TContext>(host), host.GetRequiredService<LocalFolder>(), projections, ClusterOf(host))
        {
            OwnData = [.. parts.Where(part => registered.IsService(part.Type)).Select(part => part.Name)],
            RequireFolder = () => _ = host.GetService<EmbeddedCluster>() is null ? ChooseFolder(host) : null,
        };
    }

    private sealed record LocalContext(string Name);
}
