using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Client;

/// <summary>Turns an application's objects into the events of a stream.</summary>
internal static class StreamEvents
{
    private const long AnyVersion = -1;

    private static readonly ConcurrentDictionary<Type, string> Types = new();

    /// <exception cref="ArgumentException">The class has no name that lasts.</exception>
    public static string TypeOf(Type type) => Types.GetOrAdd(type, static type => type.GetCustomAttribute<EventTypeAttribute>()?.Type
        ?? (type.IsGenericType || type.IsArray || type.IsPrimitive || type == typeof(string) || type.Name.StartsWith('<')
            ? throw new ArgumentException($"{type.Name} cannot name an event: give each event as an object of its own class, or a NewEvent")
            : type.Name));

    /// <summary>Each event gets a message ID, so that a request whose response is lost can be repeated.</summary>
    public static EventBatch BatchOf(string topic, string key, long? expectedVersion, IEnumerable<object> events)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentOutOfRangeException.ThrowIfNegative(expectedVersion ?? 0, nameof(expectedVersion));
        return new EventBatch(topic, [.. events.Select(each => EventOf(key, each))])
        {
            ExpectedVersions = new Dictionary<string, long> { [key] = expectedVersion ?? AnyVersion },
        };
    }

    private static NewEvent EventOf(string key, object data)
    {
        var made = data switch
        {
            null => throw new ArgumentException("an event is null"),
            NewEvent { Key: { Length: > 0 } other } when other != key =>
                throw new ArgumentException($"an event with the key '{other}' cannot join the stream of '{key}'"),
            NewEvent given => given with { Key = key },
            _ => NewEvent.Of(TypeOf(data.GetType()), key, data),
        };
        return made.MessageId is { Length: > 0 } ? made : made with { MessageId = $"{Guid.NewGuid():N}" };
    }
}
