using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Declarations;

namespace ActorCluster.Client;

/// <summary>Subscribes to events that a <see cref="TopicAttribute"/> declares.</summary>
public static class DeclaredSubscriptions
{
    /// <summary>Follows a topic without a group: first the stored events, then each new one, until canceled.</summary>
    /// <typeparam name="T">A declared class, or a base type of several. The topic's other classes are passed over.</typeparam>
    /// <param name="topics">The client.</param>
    /// <param name="from">Where to begin; the first event by default.</param>
    /// <param name="skipOtherTypes">Whether events with an unknown name are passed over too.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    /// <exception cref="InvalidOperationException">The type is not declared, or its declaration has mistakes.</exception>
    /// <exception cref="System.Text.Json.JsonException">An event has an unknown name, or does not fit its class.</exception>
    public static IAsyncEnumerable<TopicEvent<T>> SubscribeAsync<T>(
        this ITopicsClient topics, TopicStart from = default, bool skipOtherTypes = false, CancellationToken cancellationToken = default)
    {
        var topic = DeclaredTopic.NameOf(typeof(T));
        var reader = new EventReader(typeof(T), [typeof(T)]) { SkipsOtherTypes = skipOtherTypes };
        reader.Mistakes.ThrowIfAny();
        return ReadAsync<T>(topics.SubscribeFromAsync(topic, from, cancellationToken), reader, CancellationToken.None);
    }

    private static async IAsyncEnumerable<TopicEvent<T>> ReadAsync<T>(
        IAsyncEnumerable<Event> events, EventReader reader, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var stored in events.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (reader.Read(stored) is { } read)
            {
                yield return TopicEvent<T>.Of((T)read.Data, stored, reader.Topic!.Name);
            }
        }
    }
}
