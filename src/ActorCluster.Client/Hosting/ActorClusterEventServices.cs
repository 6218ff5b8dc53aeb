using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Topics.Declarations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.Hosting;

/// <summary>Registers declared events and aggregates. The host's start fails with one message that lists all their mistakes.</summary>
public static class ActorClusterEventServices
{
    /// <summary>
    /// Says that the host publishes a topic's events. They are checked at startup, also against the services that read them, and the topic
    /// is among the host's permissions.
    /// </summary>
    /// <typeparam name="TEvents">The type that has the <see cref="TopicAttribute"/>.</typeparam>
    public static IServiceCollection AddEvents<TEvents>(this IServiceCollection services)
    {
        var topic = DeclaredTopic.Of(typeof(TEvents));
        DeclarationChecks.Add(services, topic, topic?.Mistakes ?? [DeclaredTopic.NotDeclared(typeof(TEvents))], TopicRoles.Publishes);
        NeededPermissions.Add(services, (_, needs) =>
            needs.ForCalls(PermittedAccess.ReadWrite, $"+topics/{topic?.Name}", required: PermittedAccess.Write));
        return services;
    }

    /// <summary>
    /// Adds headers, such as the user, to every event that the host publishes, appends, commits or puts into an outbox. An event's own
    /// header wins over a passed one, and that wins over the callback's. Several calls add up.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="add">
    /// Sets headers; a null value adds none. Each call gets a new scope of services, which is not the request's. It runs in the flow of
    /// the call that writes, so it sees that call's <c>HttpContext</c> and <see cref="AsyncLocal{T}"/> values. If it throws, the call
    /// fails and writes nothing. A workflow's commit is retried instead.
    /// </param>
    /// <param name="passOn">The headers that a handler's event passes on to the events and workflows that it causes.</param>
    public static IServiceCollection AddEventHeaders(
        this IServiceCollection services, Action<IServiceProvider, IDictionary<string, string?>> add, params string[] passOn)
    {
        ArgumentNullException.ThrowIfNull(add);
        ArgumentNullException.ThrowIfNull(passOn);
        return services.AddSingleton(new HeaderRegistration(add, passOn));
    }

    /// <summary>Provides an <see cref="IAggregateStore{T}"/>, and checks the aggregate and its declared events at startup.</summary>
    /// <typeparam name="T">The aggregate.</typeparam>
    public static IServiceCollection AddAggregate<T>(this IServiceCollection services)
        where T : class
    {
        var type = AggregateType<T>.Unchecked;
        var mistakes = type.Topic is null ? [.. type.Mistakes, AggregateType<T>.NoTopic] : type.Mistakes;
        const TopicRoles Roles = TopicRoles.Reads | TopicRoles.Publishes;
        DeclarationChecks.Add(services, type.Declaration, mistakes, Roles, warnings => warnings.Announce<T>());
        if (type is { Topic: { } topic, Mistakes.Count: 0 })
        {
            services.AddSingleton(new RegisteredAggregate(topic, typeof(T), type.DescribePassedOver));
            var part = new CheckedPart(CheckStage.Aggregates, topic, Spaces: null, run => new StreamCheck<T>(run, topic).RunAsync(null));
            CheckedPart.Add(services, _ => [part]);
            NeededPermissions.Add(services, (_, needs) =>
            {
                needs.ForCalls(PermittedAccess.ReadWrite, $"+topics/{topic}", required: PermittedAccess.Read);
                needs.ForCalls(PermittedAccess.Write, $"+erasures/{topic}", required: null);
            });
        }

        services.TryAddSingleton(provider => provider.GetRequiredService<IActorCluster>().Streams.Of<T>());
        return services;
    }

    /// <summary>
    /// Declares an exception by which decisions say no, such as one for missing funds. <c>TryUpdateAsync</c> returns it as a value. A
    /// workflow gets only such exceptions as refusals, and waits for the fix of any other.
    /// </summary>
    /// <typeparam name="TException">The exception's class, or a base class. Use one of your own, which no bug throws.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="status">The HTTP status that <c>UseActorClusterErrors</c> gives it with those defaults, from 400 to 499.</param>
    /// <exception cref="ArgumentException">The class covers each bug, or is an error of the cluster.</exception>
    public static IServiceCollection AddRefusal<TException>(this IServiceCollection services, int status = DeclaredRefusal.UsualStatus)
        where TException : Exception
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(status, 400);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(status, 499);
        if (!DeclaredRefusal.Suits(typeof(TException)))
        {
            throw new ArgumentException($"{typeof(TException).Name} would turn bugs or outages into refusals: declare a class of your own");
        }

        return services.AddSingleton(new DeclaredRefusal(typeof(TException), status));
    }

    /// <summary>Sets how much memory the host's recently used aggregates may take, by an estimate. The default is 32 MiB.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="maxBytes">With 0, each load reads its stream or snapshot anew.</param>
    public static IServiceCollection SetAggregateCacheSize(this IServiceCollection services, long maxBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(maxBytes);
        return services.AddSingleton(new AggregateCacheSize(maxBytes));
    }
}
