using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>An event as an <see cref="ITopicHandler{T}"/> gets it. A unit test sets only the properties that its handler reads.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
/// <param name="Data">The data; never null.</param>
public sealed record TopicEvent<T>(T Data)
{
    /// <summary>The topic. With <see cref="Offset"/>, it identifies the event across deliveries.</summary>
    public string Topic { get; init; } = "";

    /// <inheritdoc cref="ReceivedEvent.Space"/>
    public string? Space { get; init; }

    /// <summary>The consumer group that was handed the event.</summary>
    public string Group { get; init; } = "";

    /// <inheritdoc cref="Event.Offset"/>
    public long Offset { get; init; } = 1;

    /// <inheritdoc cref="Event.At"/>
    public DateTimeOffset At { get; init; }

    /// <inheritdoc cref="Event.OriginalAt"/>
    [JsonIgnore]
    public DateTimeOffset OriginalAt => OriginalTime.In(Headers) ?? At;

    /// <inheritdoc cref="Event.Type"/>
    public string Type { get; init; } = "";

    /// <inheritdoc cref="Event.Key"/>
    public string Key { get; init; } = "";

    /// <inheritdoc cref="Event.MessageId"/>
    public string? MessageId { get; init; }

    /// <inheritdoc cref="Event.Headers"/>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <inheritdoc cref="ReceivedEvent.Delivery"/>
    public int Delivery { get; init; } = 1;

    /// <summary>
    /// The handler's effects. When the handler returns, they are applied in one log entry with the event's acknowledgement, so they happen
    /// exactly once. If it throws, they are discarded. If a stream or key that they depend on has changed, the handler runs again at once.
    /// </summary>
    [JsonIgnore]
    public AtomicCommit Commit => Effects.Value!;

    internal Attached<AtomicCommit> Effects { get; init; } = new(new AtomicCommit());

    /// <summary>An event without a group and a commit.</summary>
    internal static TopicEvent<T> Of(T data, Event stored, string topic) => new(data)
    {
        Topic = topic,
        Offset = stored.Offset,
        At = stored.At,
        Type = stored.Type,
        Key = stored.Key,
        MessageId = stored.MessageId,
        Headers = stored.Headers,
        Effects = new(AtomicCommit.None),
    };
}
