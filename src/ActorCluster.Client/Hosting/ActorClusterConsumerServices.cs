using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Hosting.Spaces;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>Runs consumers of topics in a host, with an embedded node or a remote cluster.</summary>
public static class ActorClusterConsumerServices
{
    /// <summary>The name of the health check that is degraded while a consumer makes no progress or misses events.</summary>
    public const string HealthCheck = "actorcluster-consumers";

    /// <summary>The name of the health check of the consumers, workers and projections that serve a pattern of spaces.</summary>
    public const string SpacesHealthCheck = ServedSpaces.HealthCheck;

    /// <summary>
    /// Adds a consumer for each topic whose declared events a handler takes. Mistakes in the handler and its events fail the host's start.
    /// </summary>
    /// <typeparam name="THandler">A class that implements <see cref="ITopicHandler{T}"/>. It needs no registration.</typeparam>
    /// <param name="services">The host's services, which must also provide an <see cref="IActorCluster"/>.</param>
    /// <param name="group">The group. Processes that name the same group share its events.</param>
    /// <param name="configure">Changes the consumer's settings.</param>
    public static IServiceCollection AddConsumer<THandler>(
        this IServiceCollection services, string group, Action<TopicConsumerOptions>? configure = null)
        where THandler : class
    {
        var topics = DeclaredMethods.TopicsOf(typeof(THandler));
        if (topics.Count == 0)
        {
            DeclarationChecks.Add(services, null, new DeclaredMethods(typeof(THandler), topic: null, skipsOtherTypes: false).Mistakes);
        }

        foreach (var topic in topics.Select(each => each.Name).Distinct())
        {
            services.AddConsumer<THandler>(topic, group, configure);
        }

        return services;
    }

    /// <summary>
    /// Adds a member of a consumer group that starts and stops with the host. Each event gets a new scope and a new handler. Failures are
    /// logged and retried, and never stop the host. An event whose data cannot be read becomes a dead letter at once.
    /// </summary>
    /// <typeparam name="THandler">A class that implements <see cref="ITopicHandler{T}"/>. It needs no registration.</typeparam>
    /// <param name="services">The host's services, which must also provide an <see cref="IActorCluster"/>.</param>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group. Processes that name the same group share its events.</param>
    /// <param name="configure">Changes the consumer's settings.</param>
    /// <exception cref="ArgumentException">A name is empty, an option is out of range, or the class is not a valid handler.</exception>
    /// <exception cref="InvalidOperationException">The host already has a consumer for this topic and group.</exception>
    public static IServiceCollection AddConsumer<THandler>(
        this IServiceCollection services, string topic, string group, Action<TopicConsumerOptions>? configure = null)
        where THandler : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        var options = new TopicConsumerOptions();
        configure?.Invoke(options);
        options.Validate();
        var methods = MethodsOf(typeof(THandler), topic, options, services);
        var others = services.Where(service => service.ServiceType == typeof(ConsumerDefinition))
            .Select(service => (ConsumerDefinition)service.ImplementationInstance!).ToList();
        var spaces = options.Spaces is null ? null : new SpacePattern(options.Spaces);
        var own = new SpacePattern(SpaceScope.Default);
        if (others.Exists(other => other.Topic == topic && other.Group == group && (other.Spaces ?? own).Overlaps(spaces ?? own)))
        {
            throw new InvalidOperationException(
                $"group '{group}' of topic '{topic}' has two consumers, and each would miss the other's events: use two groups");
        }

        if (ShutdownSequence.TryAdd<HostedConsumers>(services))
        {
            services.AddHealthChecks().AddCheck<HostedConsumers>(HealthCheck, HealthStatus.Degraded);
        }

        var definition = new ConsumerDefinition(topic, group, options, methods)
        {
            Spaces = spaces,
            Handler = typeof(THandler),
            EnsureServicesAsync = async host =>
            {
                await ScopedInstance.EnsureCreatableAsync<THandler>(host).ConfigureAwait(false);
                foreach (var middleware in host.GetServices<MiddlewareDefinition>())
                {
                    await middleware.EnsureServicesAsync(host).ConfigureAwait(false);
                }
            },
            UseHandlerAsync = ScopedInstance.UseInScopeAsync<THandler>,
        };
        if (spaces is not null)
        {
            ServedSpaces.AddJob(services, host => new($"consumer {group} of {topic}", spaces, space => JobOf(definition, space, host))
            {
                Part = (PartKind.Handler, $"{group} of {topic}"),
            });
        }

        CheckedPart.Add(services, _ =>
        {
            var subject = $"{group} of {topic}";
            return [new(CheckStage.Handlers, subject, spaces, run => EventCheck.RunAsync(run, subject, definition))];
        });
        ContractBuilder.Add(services, (_, contract) => contract.Names.Add(new(ServedName.Group, group, topic) { Spaces = spaces }));
        NeededPermissions.Add(services, (_, needs) =>
        {
            needs.ForWork(PermittedAccess.Read, $"+topics/{topic}", spaces, isRequired: false);
            needs.ForWork(PermittedAccess.ReadWrite, $"+groups/{topic}/{group}", spaces, isRequired: false);
        });
        return services.AddSingleton(definition);
    }

    /// <summary>Adds middleware around all of the host's handlers. The first one that you add is the outermost.</summary>
    /// <typeparam name="TMiddleware">Needs no registration. Each run of a handler gets a new one.</typeparam>
    public static IServiceCollection AddHandlerMiddleware<TMiddleware>(this IServiceCollection services)
        where TMiddleware : class, IHandlerMiddleware => services.AddSingleton(
            new MiddlewareDefinition(ScopedInstance.EnsureCreatableAsync<TMiddleware>, ScopedInstance.UseInScopeAsync<TMiddleware>));

    private static IHandlerMethods MethodsOf(Type handler, string topic, TopicConsumerOptions options, IServiceCollection services)
    {
        if (DeclaredMethods.TopicsOf(handler).Count == 0)
        {
            return new UndeclaredMethods(handler, HandlerMethod.AllOf(handler)) { SkipsOtherTypes = options.SkipOtherTypes };
        }

        var methods = new DeclaredMethods(handler, topic, options.SkipOtherTypes);
        DeclarationChecks.Add(services, methods.Topic, methods.Mistakes);
        return methods;
    }

    private static ConsumerJob JobOf(ConsumerDefinition definition, ServedSpace space, IServiceProvider services)
    {
        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(ConsumerLog.Category);
        var log = new ConsumerLog(logger, $"{space.Name}/{definition.Topic}", definition.Group);

        // A new tenant may publish before this process has noticed it.
        var given = definition.Options.From ?? TopicStart.First;
        var from = space.IsNew && given == TopicStart.Now ? TopicStart.First : given;
        return new(new TopicConsumer(definition, HostCluster.Of(space.Cluster), services, log) { From = from });
    }
}
