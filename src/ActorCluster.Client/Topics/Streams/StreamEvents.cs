using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Turns an application's objects into the events of a stream.</summary>
internal static class StreamEvents
{
    private const long AnyVersion = -1;

    private static readonly ConcurrentDictionary<Type, string?> Types = new();

    /// <exception cref="ArgumentException">The class has no name that lasts.</exception>
    public static string TypeOf(Type type) => TryTypeOf(type)
        ?? throw new ArgumentException($"{type.Name} cannot name an event: give each event as an object of its own class, or a NewEvent");

    /// <summary>The type under which a class's events are stored; null if the class has no name that lasts.</summary>
    public static string? TryTypeOf(Type type) => Types.GetOrAdd(type, static type => type.GetCustomAttribute<EventTypeAttribute>()?.Type
        ?? (type.IsGenericType || type.IsArray || type.IsPrimitive || type == typeof(string) || type.Name[0] == '<' ? null : type.Name));

    public static void Forget() => Types.Clear();

    public static InvalidOperationException TwoClasses(string storedType, Type one, Type other) =>
        new($"there are two classes for events of type '{storedType}', {one} and {other}: give one of them another [EventType]");

    /// <summary>Each event gets a message ID, so that a request whose response is lost can be repeated.</summary>
    /// <exception cref="InvalidOperationException">Two of the events' classes have one name.</exception>
    public static EventBatch BatchOf(string topic, string key, long? expectedVersion, IEnumerable<object> events)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentOutOfRangeException.ThrowIfNegative(expectedVersion ?? 0, nameof(expectedVersion));
        object[] given = [.. events];
        NewEvent[] made = [.. given.Select(each => EventOf(key, each))];
        if (given.Length > 1)
        {
            RequireDistinctNames(given);
        }

        return new EventBatch(topic, WithMessageIds(made))
        {
            ExpectedVersions = new Dictionary<string, long> { [key] = expectedVersion ?? AnyVersion },
            HasRandomIds = Array.TrueForAll(made, each => string.IsNullOrEmpty(each.MessageId)),
        };
    }

    private static void RequireDistinctNames(object[] events)
    {
        foreach (var classes in events.Where(each => each is not NewEvent).Select(each => each.GetType()).Distinct().GroupBy(TypeOf))
        {
            if (classes.ToList() is [var one, var other, ..])
            {
                throw TwoClasses(classes.Key, one, other);
            }
        }
    }

    /// <summary>
    /// Events without an ID derive theirs from the caller's IDs, if there are any. Otherwise a repeat of [Withdrawn as "r1", FeeCharged]
    /// would drop the withdrawal and charge the fee again.
    /// </summary>
    private static NewEvent[] WithMessageIds(NewEvent[] events)
    {
        var givenIds = events.Select(each => each.MessageId ?? "").Where(id => id.Length > 0).ToList();
        var origin = givenIds.Count > 0 && givenIds.Count < events.Length ? ApplicationCode.HashOf(givenIds) : null;
        return [.. events.Select((each, index) => each.MessageId is { Length: > 0 } ? each : each with { MessageId = IdAt(index) })];

        string IdAt(int index) => origin is null ? $"{Guid.NewGuid():N}" : $"{origin}-{index}";
    }

    private static NewEvent EventOf(string key, object data) => data switch
    {
        null => throw new ArgumentException("an event is null"),
        NewEvent { Key: { Length: > 0 } other } when other != key =>
            throw new ArgumentException($"an event with the key '{other}' cannot join the stream of '{key}'"),
        NewEvent given => given with { Key = key },
        _ => NewEvent.OfClass(key, data),
    };
}
