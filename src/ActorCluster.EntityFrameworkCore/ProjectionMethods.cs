using ActorCluster.Client;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.EntityFrameworkCore.Projecting;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Passes each event to the typed method of a projection that takes its class.</summary>
internal sealed class ProjectionMethods<TContext>
    where TContext : DbContext
{
    private readonly Dictionary<Type, Method> _methods = [];

    /// <exception cref="ArgumentException">The class has no typed method for this context.</exception>
    public ProjectionMethods(Type projection, bool skipsOtherTypes)
    {
        foreach (var contract in projection.GetInterfaces())
        {
            if (contract.GenericTypeArguments is [var context, var data]
                && contract.GetGenericTypeDefinition() == typeof(IDbProjection<,>) && context.IsAssignableFrom(typeof(TContext)))
            {
                _methods[data] = (Method)Activator.CreateInstance(typeof(Method<>).MakeGenericType(typeof(TContext), data))!;
            }
        }

        if (_methods.Count == 0)
        {
            throw new ArgumentException($"{projection.Name} must implement IDbProjection<{typeof(TContext).Name}, YourEvent>");
        }

        var topics = EventReader.TopicsOf(_methods.Keys).Select(topic => topic.Name).Distinct().Order(StringComparer.Ordinal);
        Readers = [.. topics.DefaultIfEmpty().Select(ReaderOf)];

        EventReader ReaderOf(string? topic) => new(projection, [.. _methods.Keys], topic) { SkipsOtherTypes = skipsOtherTypes };
    }

    /// <summary>One for each topic, in the order of their names. Without a topic, one that names the mistake.</summary>
    public List<EventReader> Readers { get; }

    /// <summary>Only reads an event's data.</summary>
    public void Read(string topic, Event stored) => Readers.Single(each => each.Topic!.Name == topic).Read(stored);

    public ProjectionCalls Bind(object projection, TContext db, string topic)
    {
        var reader = Readers.Single(each => each.Topic!.Name == topic);
        return new(ApplyAsync, ResetAsync);

        Task ApplyAsync(Event stored, CancellationToken cancellation) => reader.Read(stored) is var (data, target)
            ? _methods[target].ApplyAsync(projection, db, data, stored, topic, cancellation)
            : Task.CompletedTask;

        // One method usually implements all the interfaces' resets.
        async Task ResetAsync(CancellationToken cancellation)
        {
            foreach (var reset in _methods.Values.Select(method => method.ResetOf(projection)).DistinctBy(reset => reset.Method))
            {
                await reset(db, cancellation);
            }
        }
    }

    private abstract class Method
    {
        public abstract Task ApplyAsync(object projection, TContext db, object data, Event stored, string topic, CancellationToken token);

        public abstract Func<TContext, CancellationToken, Task> ResetOf(object projection);
    }

    private sealed class Method<TEvent> : Method
    {
        public override Task ApplyAsync(object projection, TContext db, object data, Event stored, string topic, CancellationToken token)
        {
            var received = TopicEvent<TEvent>.Of((TEvent)data, stored, topic) with { Space = SpaceScope.Current };
            return ((IDbProjection<TContext, TEvent>)projection).ApplyAsync(db, received, token);
        }

        public override Func<TContext, CancellationToken, Task> ResetOf(object projection) =>
            ((IDbProjection<TContext, TEvent>)projection).ResetAsync;
    }
}
