using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Client;

/// <summary>The <see cref="ITopicHandler{T}"/> methods of one class, by the type of event that each handles.</summary>
internal sealed class HandlerMethods
{
    private readonly Dictionary<string, Method> _byType = [];
    private readonly Method? _forOtherTypes;

    /// <exception cref="ArgumentException">The class has no such method, or two for the same events.</exception>
    public HandlerMethods(Type handler)
    {
        var contracts = handler.GetInterfaces()
            .Where(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ITopicHandler<>)).ToList();
        if (contracts.Count == 0 || handler.IsAbstract)
        {
            throw new ArgumentException($"{handler.Name} must be a concrete class that implements ITopicHandler<T>");
        }

        DataTypes = [.. contracts.Select(contract => contract.GenericTypeArguments[0])];
        foreach (var contract in contracts)
        {
            var method = (Method)Activator.CreateInstance(typeof(Method<>).MakeGenericType(contract.GenericTypeArguments))!;
            var marks = handler.GetInterfaceMap(contract).TargetMethods[0].GetCustomAttributes<HandlesEventTypeAttribute>().ToList();
            if (marks.Count == 0)
            {
                _forOtherTypes = _forOtherTypes is null
                    ? method
                    : throw new ArgumentException($"{handler.Name} has two methods for all events: add [HandlesEventType(\"type\")]");
            }

            foreach (var type in marks.Select(mark => mark.Type).Distinct())
            {
                if (!_byType.TryAdd(type, method))
                {
                    throw new ArgumentException($"{handler.Name} has two methods for events of type '{type}'");
                }
            }
        }
    }

    public IReadOnlyList<Type> DataTypes { get; }

    /// <summary>Reads the event's data, and returns the call to make on a handler; null if no method handles the event's type.</summary>
    /// <exception cref="UnprocessableEventException">The data cannot be read.</exception>
    public Func<object, CancellationToken, Task>? Bind(ConsumerDefinition consumer, ReceivedEvent received) =>
        (_byType.GetValueOrDefault(received.Type) ?? _forOtherTypes)?.Bind(consumer, received);

    private abstract class Method
    {
        public abstract Func<object, CancellationToken, Task> Bind(ConsumerDefinition consumer, ReceivedEvent received);
    }

    private sealed class Method<T> : Method
    {
        public override Func<object, CancellationToken, Task> Bind(ConsumerDefinition consumer, ReceivedEvent received)
        {
            var typed = new TopicEvent<T>(Read(received))
            {
                Topic = consumer.Topic,
                Group = consumer.Group,
                Offset = received.Offset,
                At = received.At,
                Type = received.Type,
                Key = received.Key,
                MessageId = received.MessageId,
                Headers = received.Headers,
                Delivery = received.Delivery,
            };
            return (handler, cancellation) => ((ITopicHandler<T>)handler).HandleAsync(typed, cancellation);
        }

        private static T Read(ReceivedEvent received)
        {
            try
            {
                return received.DataAs<T>() ?? throw new JsonException("it is null");
            }
            catch (Exception cause) when (cause is JsonException or NotSupportedException)
            {
                throw new UnprocessableEventException($"the data cannot be read as {typeof(T).Name}: {cause.Message}", cause);
            }
        }
    }
}
