using ActorCluster.Client.Topics.Declarations;

namespace ActorCluster.Client;

/// <summary>Publishes objects as events whose type is the name of their class, as <see cref="NewEvent.For"/> makes them.</summary>
public static class TopicsClientExtensions
{
    /// <summary>Publishes a declared event to its topic, and returns its offset.</summary>
    /// <exception cref="InvalidOperationException">No <see cref="TopicAttribute"/> declares the class.</exception>
    /// <exception cref="OutcomeUnknownException">It may or may not be published.</exception>
    /// <exception cref="ActorClusterException">It was not published.</exception>
    public static Task<long> PublishAsync(
        this ITopicsClient topics, string key, object data, CancellationToken cancellationToken = default) =>
        topics.PublishAsync(DeclaredTopic.NameFor(data), key, data, cancellationToken);

    /// <summary>Stores a declared event now, and appends it to its topic after a delay.</summary>
    /// <inheritdoc cref="PublishAsync(ITopicsClient, string, object, CancellationToken)" path="/exception"/>
    public static Task PublishLaterAsync(
        this ITopicsClient topics, string key, object data, TimeSpan delay, CancellationToken cancellationToken = default) =>
        topics.PublishLaterAsync(DeclaredTopic.NameFor(data), key, data, delay, cancellationToken);

    /// <summary>Stores a declared event now, and appends it to its topic at a time.</summary>
    /// <inheritdoc cref="PublishAsync(ITopicsClient, string, object, CancellationToken)" path="/exception"/>
    public static Task PublishLaterAsync(
        this ITopicsClient topics, string key, object data, DateTimeOffset at, CancellationToken cancellationToken = default) =>
        topics.PublishLaterAsync(DeclaredTopic.NameFor(data), key, data, at, cancellationToken);

    /// <summary>Publishes an object.</summary>
    /// <param name="topics">The client.</param>
    /// <param name="topic">The topic, which begins with its first event.</param>
    /// <param name="key">What the event happened to; may be empty.</param>
    /// <param name="data">An object of the event's class.</param>
    /// <param name="cancellationToken">Gives up. The event may be published nevertheless.</param>
    /// <returns>The event's offset.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not be published.</exception>
    /// <exception cref="ActorClusterException">It was not published.</exception>
    public static Task<long> PublishAsync(
        this ITopicsClient topics, string topic, string key, object data, CancellationToken cancellationToken = default) =>
        topics.PublishAsync(topic, NewEvent.For(key, data), cancellationToken);

    /// <summary>Stores an object now, and appends it to the topic after a delay.</summary>
    /// <inheritdoc cref="PublishAsync(ITopicsClient, string, string, object, CancellationToken)" path="/exception"/>
    public static Task PublishLaterAsync(
        this ITopicsClient topics, string topic, string key, object data, TimeSpan delay, CancellationToken cancellationToken = default) =>
        topics.PublishLaterAsync(topic, NewEvent.For(key, data), delay, cancellationToken);

    /// <summary>Stores an object now, and appends it to the topic at a time; at once if that has passed.</summary>
    /// <inheritdoc cref="PublishAsync(ITopicsClient, string, string, object, CancellationToken)" path="/exception"/>
    public static Task PublishLaterAsync(
        this ITopicsClient topics, string topic, string key, object data, DateTimeOffset at,
        CancellationToken cancellationToken = default) =>
        topics.PublishLaterAsync(topic, NewEvent.For(key, data), at, cancellationToken);
}
