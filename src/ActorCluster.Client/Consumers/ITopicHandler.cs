namespace ActorCluster.Client;

/// <summary>
/// Handles the events of a consumer that <c>AddConsumer</c> has registered. A class implements this interface once for each class of event.
/// </summary>
/// <remarks>
/// A method gets the events of its class and its subclasses, and one for <see cref="Tombstone"/> gets deletions. Declare the classes with
/// a <see cref="TopicAttribute"/>. Otherwise a handler's only method may also get events of other names.
/// </remarks>
/// <typeparam name="T">The events' data. <see cref="System.Text.Json.JsonElement"/> takes events of any type.</typeparam>
public interface ITopicHandler<T>
{
    /// <summary>
    /// Handles one event, which may be delivered more than once. Returning acknowledges it and applies
    /// <see cref="TopicEvent{T}.Commit"/>. After an exception it is delivered again, until the group's attempts are used up and it becomes
    /// a dead letter.
    /// </summary>
    /// <param name="received">The event.</param>
    /// <param name="cancellationToken">
    /// Canceled when <see cref="TopicConsumerOptions.StopTimeout"/> or <see cref="TopicConsumerOptions.HandlerTimeout"/> is over, or the
    /// group has taken the event back.
    /// </param>
    /// <exception cref="UnprocessableEventException">No attempt can succeed.</exception>
    Task HandleAsync(TopicEvent<T> received, CancellationToken cancellationToken);
}

/// <summary>Gives a method of <see cref="ITopicHandler{T}"/> the events of one type, whatever the name of its class.</summary>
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
