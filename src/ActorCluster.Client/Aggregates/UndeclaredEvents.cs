using System.Collections.Concurrent;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Aggregates;

/// <summary>The event classes of an aggregate whose events have no <see cref="TopicAttribute"/>.</summary>
internal sealed class UndeclaredEvents<T>
    where T : class
{
    private const int MaxRememberedTypes = 10_000;

    private readonly ConcurrentDictionary<string, EventClass?> _byStoredType = new();
    private readonly List<ApplyMethod<T>> _methods;
    private readonly IReadOnlyCollection<Type> _firstEvents;

    /// <exception cref="InvalidOperationException">A method can never be called, or two classes have one name.</exception>
    public UndeclaredEvents(List<ApplyMethod<T>> methods, IReadOnlyCollection<Type> firstEvents)
    {
        _methods = methods;
        _firstEvents = firstEvents;
        methods.ForEach(Add);
    }

    /// <summary>The classes that were found so far.</summary>
    public IEnumerable<EventClass> Classes => _byStoredType.Values.OfType<EventClass>();

    public EventClass? ClassOf(string storedType) => _byStoredType.TryGetValue(storedType, out var known) ? known : Search(storedType);

    private void Add(ApplyMethod<T> method)
    {
        var own = EventClass.Of(method.EventType);
        var isAbstract = method.EventType.IsAbstract;
        var subclasses = isAbstract ? EventClasses.Under(method.EventType, typeof(T).Assembly) : [];
        if (isAbstract ? subclasses.Count == 0 : own.Name is null)
        {
            var cause = isAbstract
                ? $"no class in its project, or in that of {typeof(T).Name}, is a {own.Type.Name}"
                : $"a {own.Type.Name} needs an [EventType]";
            throw new InvalidOperationException($"{method} can never be called: {cause}");
        }

        // An abstract class keeps its own name too: with [JsonDerivedType], events may be stored under it.
        foreach (var reader in subclasses.Append(own))
        {
            foreach (var storedType in reader.Checked().StoredTypes)
            {
                if (_byStoredType.GetOrAdd(storedType, reader) is { } first && first.Type != reader.Type)
                {
                    throw StreamEvents.TwoClasses(storedType, first.Type, reader.Type);
                }
            }
        }
    }

    /// <summary>Subclasses of concrete classes are rare, so they are searched for only when a type is unknown.</summary>
    private EventClass? Search(string storedType)
    {
        var readers = _methods.Select(method => method.EventType).Where(type => type is { IsSealed: false, IsAbstract: false })
            .Concat(_firstEvents)
            .SelectMany(type => EventClasses.Under(type, typeof(T).Assembly))
            .Where(reader => reader.StoredTypes.Contains(storedType)).DistinctBy(reader => reader.Type).ToList();
        var found = readers switch
        {
            [] => null,
            [var only] => only.Checked(),
            [var one, var other, ..] => throw StreamEvents.TwoClasses(storedType, one.Type, other.Type),
        };
        return _byStoredType.Count < MaxRememberedTypes ? _byStoredType.GetOrAdd(storedType, found) : found;
    }
}
