using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Consumers;

/// <summary>An event whose data is read.</summary>
/// <param name="Handle">The call to make on a handler.</param>
/// <param name="Untyped">Makes the event as middleware sees it.</param>
internal readonly record struct BoundEvent(Func<object, CancellationToken, Task> Handle, Func<TopicEvent<object>> Untyped);

/// <summary>One <see cref="ITopicHandler{T}"/> method, and how it reads the events that it is given.</summary>
internal abstract record HandlerMethod
{
    /// <summary>The class that the events' type names; null: their data is read as <see cref="DataType"/>, whatever the type.</summary>
    public EventClass? Reader { get; init; }

    public abstract Type DataType { get; }

    /// <summary>The types in its <see cref="HandlesEventTypeAttribute"/>s.</summary>
    public IReadOnlyList<string> MarkedTypes { get; init; } = [];

    public static HandlerMethod For(Type dataType) => (HandlerMethod)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(dataType))!;

    public static bool IsContract(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ITopicHandler<>);

    /// <exception cref="ArgumentException">The class is no handler.</exception>
    public static List<HandlerMethod> AllOf(Type handler)
    {
        var contracts = handler.GetInterfaces().Where(IsContract).ToList();
        if (contracts.Count == 0 || handler.IsAbstract)
        {
            throw new ArgumentException($"{handler.Name} must be a concrete class that implements ITopicHandler<T>");
        }

        return contracts.ConvertAll(contract =>
        {
            var marks = handler.GetInterfaceMap(contract).TargetMethods[0].GetCustomAttributes<HandlesEventTypeAttribute>();
            return For(contract.GenericTypeArguments[0]) with { MarkedTypes = [.. marks.Select(mark => mark.Type).Distinct()] };
        });
    }

    /// <summary>Reads the event's data.</summary>
    /// <exception cref="UnprocessableEventException">The data cannot be read.</exception>
    public abstract BoundEvent Bind(ConsumerDefinition consumer, ReceivedEvent received, AtomicCommit commit);

    /// <summary>Only reads the event's data.</summary>
    /// <inheritdoc cref="Bind" path="/exception"/>
    public abstract void Verify(Event stored);

    private sealed record Typed<T> : HandlerMethod
    {
        public override Type DataType => typeof(T);

        public override BoundEvent Bind(ConsumerDefinition consumer, ReceivedEvent received, AtomicCommit commit)
        {
            var typed = With(Read(received));
            return new((handler, stop) => ((ITopicHandler<T>)handler).HandleAsync(typed, stop), () => With<object>(typed.Data!));

            TopicEvent<TData> With<TData>(TData data) => TopicEvent<TData>.Of(data, received, consumer.Topic) with
            {
                Space = received.Space,
                Group = consumer.Group,
                Delivery = received.Delivery,
                Effects = new(commit),
            };
        }

        public override void Verify(Event stored) => Read(stored);

        private T Read(Event received)
        {
            if (typeof(T) == typeof(Tombstone))
            {
                return (T)(object)new Tombstone(received.Key);
            }

            try
            {
                if (Reader is null)
                {
                    return received.DataAs<T>() ?? throw new JsonException("it is null");
                }

                return (T)Reader.Read(received);
            }
            catch (Exception cause) when (cause is JsonException or NotSupportedException)
            {
                throw new UnprocessableEventException($"the data cannot be read as {typeof(T).Name}: {cause.Message}", cause);
            }
        }
    }
}
