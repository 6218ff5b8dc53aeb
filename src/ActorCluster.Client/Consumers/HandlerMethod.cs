using System.Text.Json;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Consumers;

/// <summary>One <see cref="ITopicHandler{T}"/> method, and how it reads the events that it is given.</summary>
internal abstract record HandlerMethod
{
    /// <summary>The class that the events' type names; null: their data is read as <see cref="DataType"/>, whatever the type.</summary>
    public EventClass? Reader { get; init; }

    /// <summary>Whether the event is no object of the application, so that no member can have been renamed.</summary>
    public bool IsForeign { get; init; }

    public abstract Type DataType { get; }

    public static HandlerMethod Of(Type contract) =>
        (HandlerMethod)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(contract.GenericTypeArguments))!;

    /// <summary>Reads the event's data, and returns the call to make on a handler.</summary>
    /// <exception cref="UnprocessableEventException">The data cannot be read.</exception>
    public abstract Func<object, CancellationToken, Task> Bind(ConsumerDefinition consumer, ReceivedEvent received, AtomicCommit commit);

    private sealed record Typed<T> : HandlerMethod
    {
        public override Type DataType => typeof(T);

        public override Func<object, CancellationToken, Task> Bind(ConsumerDefinition consumer, ReceivedEvent received, AtomicCommit commit)
        {
            var typed = new TopicEvent<T>(Read(received))
            {
                Space = received.Space,
                Topic = consumer.Topic,
                Group = consumer.Group,
                Offset = received.Offset,
                At = received.At,
                Type = received.Type,
                Key = received.Key,
                MessageId = received.MessageId,
                Headers = received.Headers,
                Delivery = received.Delivery,
                Effects = new(commit),
            };
            return (handler, cancellation) => ((ITopicHandler<T>)handler).HandleAsync(typed, cancellation);
        }

        private T Read(ReceivedEvent received)
        {
            try
            {
                if (Reader is null)
                {
                    return received.DataAs<T>() ?? throw new JsonException("it is null");
                }

                return (T)(IsForeign ? Reader.ReadForeign(received) : Reader.Read(received));
            }
            catch (Exception cause) when (cause is JsonException or NotSupportedException)
            {
                throw new UnprocessableEventException($"the data cannot be read as {typeof(T).Name}: {cause.Message}", cause);
            }
        }
    }
}
