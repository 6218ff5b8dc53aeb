namespace ActorCluster.Client;

/// <summary>
/// Handles the events of a consumer that <c>AddConsumer</c> has registered. For a topic with several types of event, a class implements
/// this interface once for each, and marks the methods with <see cref="HandlesEventTypeAttribute"/>.
/// </summary>
/// <typeparam name="T">The events' data. <see cref="System.Text.Json.JsonElement"/> takes any JSON.</typeparam>
public interface ITopicHandler<T>
{
    /// <summary>
    /// Handles one event, which may be delivered more than once. Returning acknowledges it. After an exception it is delivered again,
    /// until the group's attempts are used up and it becomes a dead letter.
    /// </summary>
    /// <param name="received">The event.</param>
    /// <param name="cancellationToken">
    /// Canceled when <see cref="TopicConsumerOptions.StopTimeout"/> or <see cref="TopicConsumerOptions.HandlerTimeout"/> is over, or the
    /// group has taken the event back.
    /// </param>
    /// <exception cref="UnprocessableEventException">No attempt can succeed.</exception>
    Task HandleAsync(TopicEvent<T> received, CancellationToken cancellationToken);
}

/// <summary>Limits a method of <see cref="ITopicHandler{T}"/> to a type of event. A method without it gets all remaining types.</summary>
/// <param name="type">Compared exactly with <see cref="Event.Type"/>.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class HandlesEventTypeAttribute(string type) : Attribute
{
    /// <summary>The type of event.</summary>
    public string Type { get; } = type;
}

/// <summary>Thrown by an <see cref="ITopicHandler{T}"/> to make its event a dead letter without further attempts.</summary>
/// <param name="message">The dead letter's reason.</param>
/// <param name="cause">The underlying exception, for the log.</param>
public sealed class UnprocessableEventException(string message, Exception? cause = null) : Exception(message, cause);
