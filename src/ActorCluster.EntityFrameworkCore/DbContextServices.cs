using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore.Deduplication;
using ActorCluster.EntityFrameworkCore.Legacy.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Relay;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using static ActorCluster.EntityFrameworkCore.DatabaseWiring;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Connects a host's <see cref="DbContext"/> to its <see cref="IActorCluster"/>, embedded or remote. The context's model needs
/// <see cref="ActorClusterTables.AddActorClusterTables"/>. Background failures are logged and retried, and never stop the host.
/// </summary>
public static class DbContextServices
{
    /// <summary>
    /// The name of the health check that is degraded while background work fails or stalls, a message or a stream is parked, or a table's
    /// rows are being checked.
    /// </summary>
    public const string HealthCheck = "actorcluster-database";

    /// <summary>The most characters that a space adds to a projection's name.</summary>
    private const int SpaceSuffix = 41;

    /// <summary>Adds an <see cref="Outbox{TContext}"/> and its relay. Any number of instances may share the database.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="pollInterval">How often an idle relay looks for rows that other processes have left; null: 1 second.</param>
    /// <exception cref="InvalidOperationException">The context has an outbox already.</exception>
    public static IServiceCollection AddOutbox<TContext>(this IServiceCollection services, TimeSpan? pollInterval = null)
        where TContext : DbContext => services.AddRelays<TContext>(spaces: null, pollInterval);

    /// <summary>Adds an outbox whose messages go to the space of the caller's <see cref="SpaceScope"/>. All share one database.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="spaces">For example <c>tenant-*,demo</c>. With a single name, callers need no scope.</param>
    /// <param name="pollInterval">How often an idle relay looks for rows that other processes have left; null: 1 second.</param>
    /// <exception cref="InvalidOperationException">The context has an outbox already.</exception>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddOutbox<TContext>(this IServiceCollection services, string spaces, TimeSpan? pollInterval = null)
        where TContext : DbContext => services.AddRelays<TContext>(new(spaces), pollInterval);

    /// <summary>Adds an <see cref="Inbox{TContext}"/>, and deletes its old rows in the background.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="keepFor">How long an event is remembered at least; null: 7 days. It also stays until its group has passed it.</param>
    /// <exception cref="InvalidOperationException">The context has an inbox already.</exception>
    public static IServiceCollection AddInbox<TContext>(this IServiceCollection services, TimeSpan? keepFor = null)
        where TContext : DbContext
    {
        var age = keepFor ?? TimeSpan.FromDays(7);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(age, TimeSpan.Zero, nameof(keepFor));
        services.GuardContext<TContext>();
        services.ReapTransactions<TContext>();
        services.AddOnce(provider => new Inbox<TContext>(
            DatabaseOf<TContext>(provider),
            new(() => ClusterOf(provider).Api.Topics, TimeOf(provider), LogOf(provider)),
            new(() => ClusterOf(provider).Api, age, TimeOf(provider)),
            () => new SpaceRule(ClusterOf(provider), null).Own));
        return services.AddWorker((provider, loggers) =>
            new InboxCleaner(DatabaseOf<TContext>(provider), ClusterOf(provider).Api, age, TimeOf(provider), loggers));
    }

    /// <summary>
    /// Keeps each <c>AggregateTable</c> of the context's model up to date, and adds
    /// <see cref="DbProjections{TContext}"/>. Any number of instances may share the database.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="spaces">For example <c>tenant-*,demo</c>; null: the space of the host's client.</param>
    /// <exception cref="InvalidOperationException">It was called for this context already.</exception>
    public static IServiceCollection AddAggregateTables<TContext>(this IServiceCollection services, string? spaces = null)
        where TContext : DbContext
    {
        services.AddSingleton<IHostedWork>(host => new EarlierColumns(DatabaseOf<TContext>(host), LogOf(host)));
        return services.KeepAggregateTables<TContext>(spaces is null ? null : new(spaces), isRequired: true);
    }

    /// <summary>Adds a projection of declared events, which one instance runs at a time, and <see cref="DbProjections{T}"/>.</summary>
    /// <typeparam name="TContext">The application's context.</typeparam>
    /// <typeparam name="TProjection">A class that implements <see cref="IDbProjection{TContext, TEvent}"/>.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="name">
    /// Identifies the projection's position in the database; at most 159 characters. With several topics, each has a position named
    /// <c>name:topic</c>, to which that limit applies.
    /// </param>
    /// <param name="configure">Changes the projection's options.</param>
    /// <exception cref="InvalidOperationException">The context has a projection of this name already.</exception>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddDbProjection<TContext, TProjection>(
        this IServiceCollection services, string name, Action<DbProjectionOptions>? configure = null)
        where TContext : DbContext
        where TProjection : class
    {
        var options = new DbProjectionOptions();
        configure?.Invoke(options);
        var methods = new ProjectionMethods<TContext>(typeof(TProjection), options.SkipOtherTypes);
        methods.Readers.ForEach(reader => DeclarationChecks.Add(services, reader.Topic, reader.Mistakes));
        if (methods.Readers.Exists(reader => reader.Topic is null))
        {
            // The reader has named the mistake, which fails the host's start.
            return services;
        }

        var topics = methods.Readers.ConvertAll(reader => reader.Topic!.Name);
        return services.AddProjection<TContext, TProjection>(name, topics, options, methods.Bind, methods.Read);
    }

    /// <summary>Adds a projection, which one instance runs at a time, and <see cref="DbProjections{TContext}"/>.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">Identifies the projection's position in the database; at most 200 characters.</param>
    /// <param name="topic">The source. It need not exist yet.</param>
    /// <exception cref="InvalidOperationException">The context has a projection of this name already.</exception>
    public static IServiceCollection AddDbProjection<TContext, TProjection>(this IServiceCollection services, string name, string topic)
        where TContext : DbContext
        where TProjection : class, IDbProjection<TContext> =>
        services.AddProjection<TContext, TProjection>(name, [topic], new(), Bind);

    /// <summary>Adds a projection that has a position for each space, and runs in that space's <see cref="SpaceScope"/>.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">Identifies the projection's positions in the database; at most 159 characters.</param>
    /// <param name="topic">The source in each space. It need not exist yet.</param>
    /// <param name="spaces">For example <c>acme</c> or <c>tenant-*,demo</c>, including later ones.</param>
    /// <exception cref="InvalidOperationException">The context has a projection of this name already.</exception>
    public static IServiceCollection AddDbProjection<TContext, TProjection>(
        this IServiceCollection services, string name, string topic, string spaces)
        where TContext : DbContext
        where TProjection : class, IDbProjection<TContext>
    {
        ArgumentNullException.ThrowIfNull(spaces);
        return services.AddProjection<TContext, TProjection>(name, [topic], new() { Spaces = spaces }, Bind);
    }

    /// <summary>Adds a projection of raw events that has options, such as a version.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">Identifies the projection's position in the database; at most 159 characters.</param>
    /// <param name="topic">The source. It need not exist yet.</param>
    /// <param name="configure">Changes the projection's options.</param>
    /// <exception cref="InvalidOperationException">The context has a projection of this name already.</exception>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddDbProjection<TContext, TProjection>(
        this IServiceCollection services, string name, string topic, Action<DbProjectionOptions> configure)
        where TContext : DbContext
        where TProjection : class, IDbProjection<TContext>
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new DbProjectionOptions();
        configure(options);
        return services.AddProjection<TContext, TProjection>(name, [topic], options, Bind);
    }

    /// <param name="services">The host's services.</param>
    /// <param name="pattern">Null for the space of the host's client.</param>
    /// <param name="isRequired">Whether a model without an aggregate's table is a mistake.</param>
    internal static IServiceCollection KeepAggregateTables<TContext>(
        this IServiceCollection services, SpacePattern? pattern, bool isRequired)
        where TContext : DbContext
    {
        if (services.Any(each => each.ServiceType == typeof(AggregateTables<TContext>)))
        {
            throw new InvalidOperationException(
                $"the tables of {typeof(TContext).Name} are registered twice: call either AddLocalTables or AddAggregateTables, and once");
        }

        services.AddSingleton(host =>
        {
            var tables = new AggregateTables<TContext>([]);
            var calls = ClusterOf(host).Client?.Calls;
            var values = calls?.Values ?? ValueSerializer.Default;
            DatabaseOf<TContext>(host).Validate(db => tables.All.AddRange(AggregateModel.DefinitionsIn(db, pattern, values, isRequired)));
            foreach (var table in tables.All)
            {
                JsonColumn.Use(table.Class, values);
                calls?.State.Get<AppendGuard>().NoteUse(table.Topic, table.Class);
            }

            return tables;
        });
        services.ConfigureDbContext<TContext>(options => options.UseAggregateTables());
        return services.RunProjections<TContext>(pattern, host => host.GetRequiredService<AggregateTables<TContext>>().All);
    }

    private static ProjectionCalls Bind<TContext>(IDbProjection<TContext> projection, TContext db, string topic)
        where TContext : DbContext =>
        new((each, token) => projection.ApplyAsync(db, each, token), token => projection.ResetAsync(db, token));

    private static IServiceCollection AddProjection<TContext, TProjection>(
        this IServiceCollection services, string name, List<string> topics, DbProjectionOptions options,
        Func<TProjection, TContext, string, ProjectionCalls> bind, Action<string, Event>? read = null)
        where TContext : DbContext
        where TProjection : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        topics.ForEach(topic => ArgumentException.ThrowIfNullOrWhiteSpace(topic));
        var spaces = options.Spaces is null ? null : new SpacePattern(options.Spaces);
        var followsErasures = typeof(TProjection).IsAssignableTo(typeof(IErasureProjection<TContext>));
        if (followsErasures && options.MergeTopics && topics.Count > 1)
        {
            // Another topic's run could apply a stream's new events before its erasure, which would then delete their rows.
            throw new InvalidOperationException(
                $"{typeof(TProjection).Name} reacts to erasures, so its topics cannot be merged, and a rebuild applies them in another "
                + "order: give each topic its own projection, or set MergeTopics = false if the rows do not depend on that order");
        }

        var code = new ProjectionCode(typeof(TContext).Name, name, typeof(TProjection), options.Version)
        {
            Settings = $"{options.MergeTopics} {options.SkipOtherTypes} {followsErasures}",
        };
        var parts = topics.ConvertAll(topic =>
            new ProjectionDefinition(typeof(TProjection), topics.Count == 1 ? name : $"{name}:{topic}", topic, spaces, Open)
            {
                WholeName = name,
                Code = code,
            });
        var maxLength = ActorClusterTables.MaxNameLength - (spaces is null ? 0 : SpaceSuffix);
        maxLength -= followsErasures ? ProjectionErasures.Suffix.Length : 0;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(parts.Max(part => part.Name.Length), maxLength, nameof(name));
        var others = services.Where(each => each.ServiceType == typeof(ProjectionDefinition) && Equals(each.ServiceKey, typeof(TContext)))
            .Select(each => (ProjectionDefinition)each.KeyedImplementationInstance!);
        var comparer = spaces is null ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;
        if (parts.SelectMany(NamesOf).Intersect(others.SelectMany(NamesOf), comparer).FirstOrDefault() is { } taken)
        {
            throw new InvalidOperationException($"{typeof(TContext).Name} has two projections named '{taken}'");
        }

        parts.ForEach(part => services.AddKeyedSingleton(typeof(TContext), implementationInstance: part));
        services.TryAddScoped<TProjection>();
        return services.RunProjections<TContext>(spaces, _ => parts);

        static IEnumerable<string> NamesOf(ProjectionDefinition definition) => [definition.WholeName, definition.Name];

        TContext Guarded(DbContext db) => (TContext)(spaces is { OnlyName: null } ? SharedTableGuard.Watch(db) : db);

        Task EraseAsync(DbContext db, IServiceProvider scope, StreamErasure erasure, CancellationToken cancellation) =>
            ((IErasureProjection<TContext>)scope.GetRequiredService<TProjection>()).EraseAsync(Guarded(db), erasure, cancellation);

        ProjectionTable Open(ProjectionSite site) =>
            new ClassProjection(site, code, (db, scope) => bind(scope.GetRequiredService<TProjection>(), Guarded(db), site.Topic))
            {
                Erase = followsErasures ? EraseAsync : null,
                RebuildsAfterRestore = options.RebuildAfterRestore || site.Database.IsLocal,
                Read = read is null ? null : each => read(site.Topic, each),
                MergesTopics = options.MergeTopics && topics.Count > 1,
            };
    }

    private static IServiceCollection RunProjections<TContext>(
        this IServiceCollection services, SpacePattern? spaces, Func<IServiceProvider, List<ProjectionDefinition>> definitions)
        where TContext : DbContext
    {
        services.GuardContext<TContext>();
        services.ReapTransactions<TContext>();
        if (!services.Any(each => each.ServiceType == typeof(ProjectionSet) && Equals(each.ServiceKey, typeof(TContext))))
        {
            services.AddKeyedSingleton(typeof(TContext), (host, _) => NewSet(host));
            services.AddWorker((host, _) => SetOf(host).ReadinessWorker());
        }

        services.TryAddSingleton(host =>
            new DbProjections<TContext>(SetOf(host), ClusterOf(host), host.GetService<IHostApplicationLifetime>()));
        services.AddSingleton(host =>
            new HostedTables(typeof(TContext), stop => host.GetRequiredService<DbProjections<TContext>>().WaitIfServedAsync(stop)));
        CheckedPart.Add(services, host => definitions(host).Select(SetOf(host).CheckOf));
        ContractBuilder.Add(
            services, (host, contract) => definitions(host).ForEach(each => contract.AddTopic(each.Declaration, TopicRoles.Reads)));
        NeededPermissions.Add(services, (host, needs) => definitions(host).ForEach(each =>
        {
            needs.ForWork(PermittedAccess.Read, $"+topics/{each.Topic}", spaces);
            needs.ForWork(PermittedAccess.ReadWrite, "actorcluster/projections/*", spaces);
        }));
        return spaces is null
            ? services.AddWorkers(host => [.. definitions(host).SelectMany(each => SetOf(host).WorkersOf(each))])
            : ServedSpaces.AddJobs(services, host => [.. definitions(host).Select(SetOf(host).JobOf)]);

        static ProjectionSet SetOf(IServiceProvider host) => host.GetRequiredKeyedService<ProjectionSet>(typeof(TContext));

        static ProjectionSet NewSet(IServiceProvider host)
        {
            var classes = host.GetKeyedServices<ProjectionDefinition>(typeof(TContext));
            var tables = host.GetService<AggregateTables<TContext>>()?.All ?? [];
            var database = DatabaseOf<TContext>(host);
            var set = new ProjectionSet([.. classes, .. tables], database, ClusterOf(host), TimeOf(host), LoggersOf(host))
            {
                Instance = InstanceOf(host),
                IsDevelopment = host.GetService<IHostEnvironment>()?.IsDevelopment() == true,
            };

            // These offers last as long as the host.
            foreach (var code in database.IsLocal ? [] : classes.Select(each => each.Code!).Distinct())
            {
                set.Instance.Offer(() => code.Offer);
            }

            if (host.GetService<IMeterFactory>() is { } meters)
            {
                ProjectionMetrics.Observe(meters, database.Name, () => set.Statuses);
            }

            return set;
        }
    }

    private static IServiceCollection AddRelays<TContext>(this IServiceCollection services, SpacePattern? spaces, TimeSpan? pollInterval)
        where TContext : DbContext
    {
        var interval = pollInterval ?? TimeSpan.FromSeconds(1);
        var signal = new CommitSignal { Next = new() };
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(interval, TimeSpan.Zero, nameof(pollInterval));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(interval, TimeSpan.FromDays(1), nameof(pollInterval));
        services.GuardContext<TContext>();
        services.AddOnce(provider => new Outbox<TContext>(
            DatabaseOf<TContext>(provider), ClusterOf(provider), spaces, signal, RelayedOf<TContext>(provider), TimeOf(provider),
            LogOf(provider))
        {
            Headers = HeadersOf(provider),
        });
        services.AddKeyedSingleton(typeof(TContext), (provider, _) => new RelayedDatabase(DatabaseOf<TContext>(provider), LogOf(provider)));
        services.ConfigureDbContext<TContext>((provider, options) =>
            LostMessages.AddTo(options.AddInterceptors(signal, new RelayedDatabaseInterceptor(RelayedOf<TContext>(provider)))));
        services.AddKeyedSingleton(typeof(TContext), (provider, _) =>
        {
            var metrics = new OutboxMetrics(typeof(TContext).Name, provider.GetRequiredService<IMeterFactory>(), TimeOf(provider));
            return new OutboxRelay(
                DatabaseOf<TContext>(provider), RelayedOf<TContext>(provider), ClusterOf(provider), signal, interval, metrics,
                TimeOf(provider), LoggersOf(provider), new(DatabaseOf<TContext>(provider)) { SkipsSpaces = spaces is not null });
        });
        NeededPermissions.Add(services, (_, needs) =>
        {
            needs.ForWork(PermittedAccess.ReadWrite, $"+topics/{MarkerTopic.Prefix}*", spaces);
            needs.ForWork(PermittedAccess.Write, $"+manage/{MarkerTopic.Prefix}*", spaces, isRequired: false);
        });
        if (spaces is { OnlyName: null })
        {
            ScopeRequirement.AddTo(services);
        }

        if (spaces is not null)
        {
            services.AddWorker((host, loggers) => new SpaceRelays(RelayIn(host), spaces, signal.Next, interval, TimeOf(host), loggers));
        }

        return services.AddWorker((provider, _) => RelayIn(provider));

        static OutboxRelay RelayIn(IServiceProvider provider) => provider.GetRequiredKeyedService<OutboxRelay>(typeof(TContext));
    }

    private sealed record AggregateTables<TContext>(List<ProjectionDefinition> All);
}
