using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// The methods of a handler whose events are not declared. In this order, an event's type is looked up among:
/// <list type="number">
/// <item>the methods' <see cref="HandlesEventTypeAttribute"/>s;</item>
/// <item>the classes of the other methods, with their subclasses and the types that those upcast.</item>
/// </list>
/// The rest goes to a method for any JSON. Without one, the only unmarked method gets the events that have no type.
/// </summary>
internal sealed class UndeclaredMethods : IHandlerMethods
{
    private readonly Type _handler;
    private readonly Dictionary<string, HandlerMethod> _byType = [];
    private readonly HandlerMethod? _forTombstones;
    private readonly HandlerMethod? _forAnyType;
    private readonly HandlerMethod? _forNoType;

    /// <param name="handler">A handler, or a projection class.</param>
    /// <param name="methods">Its methods.</param>
    /// <exception cref="ArgumentException">Two methods or two classes are for the same events.</exception>
    public UndeclaredMethods(Type handler, List<HandlerMethod> methods)
    {
        _handler = handler;
        _forTombstones = methods.Find(method => method.DataType == typeof(Tombstone));
        var unmarked = methods.FindAll(method => method != _forTombstones && method.MarkedTypes.Count == 0);
        var untyped = unmarked.FindAll(method => !IsEventClass(method.DataType));
        if (untyped.Count > 1)
        {
            throw new ArgumentException($"{handler.Name} has two methods for all events: add [HandlesEventType(\"type\")]");
        }

        var typed = unmarked.Except(untyped).ToList();
        methods.FindAll(method => method != _forTombstones).ForEach(AddMarked);
        AddByClass(typed);
        _forAnyType = untyped.SingleOrDefault();
        _forNoType = typed is [var only] ? only : null;
        var readers = _byType.Values.Select(method => method.Reader?.Type ?? method.DataType);
        var standAlone = unmarked.Select(method => method.DataType)
            .Where(type => !type.IsAbstract || !_byType.Values.Any(method => method.DataType == type));
        Classes = [.. readers.Union(standAlone)];
    }

    public bool SkipsOtherTypes { get; init; }

    public IReadOnlyList<Type> Classes { get; }

    public IReadOnlyCollection<string> HandledTypes => _byType.Keys;

    public HandlerMethod? Choose(Event received)
    {
        var method = Find(received);
        if (method is null && !SkipsOtherTypes)
        {
            throw new UnprocessableEventException(
                $"the handler has no method for events of type '{received.Type}': add one, "
                + $"give one [HandlesEventType(\"{received.Type}\")], or set SkipOtherTypes");
        }

        return method;
    }

    /// <summary>Null if no method fits the event.</summary>
    public HandlerMethod? Find(Event received)
    {
        if (received.IsTombstone && _forTombstones is not null)
        {
            return _forTombstones;
        }

        return _byType.GetValueOrDefault(received.Type) ?? _forAnyType ?? (received.Type.Length == 0 ? _forNoType : null);
    }

    private static bool IsEventClass(Type type) => !type.IsArray && !TypeFields.IsOfFramework(type);

    private void AddMarked(HandlerMethod method)
    {
        var own = method.MarkedTypes.Count > 0 && IsEventClass(method.DataType) ? EventClass.Of(method.DataType) : null;
        foreach (var type in method.MarkedTypes)
        {
            if (!_byType.TryAdd(type, method with { Reader = own?.StoredTypes.Contains(type) == true ? own : null }))
            {
                throw TwoMethods(type);
            }
        }
    }

    private void AddByClass(List<HandlerMethod> methods)
    {
        var classes = methods.SelectMany(method => EventClasses.Under(method.DataType, _handler.Assembly)).Distinct()
            .Select(each => each.Checked()).ToList();
        var candidates = from each in classes
                         from type in each.StoredTypes
                         where !_byType.ContainsKey(type)
                         from method in methods
                         where each.Type.IsAssignableTo(method.DataType)
                         group method with { Reader = each } by type;
        foreach (var ofType in candidates.ToList())
        {
            // The method for a subclass goes before the one for its base class.
            var closest = ofType.Where(one => !ofType.Any(other => IsCloser(other.DataType, one.DataType))).ToList();
            _byType[ofType.Key] = closest switch
            {
                [var only] => only,
                [var one, var other, ..] when one.DataType == other.DataType =>
                    throw new ArgumentException(StreamEvents.TwoClasses(ofType.Key, one.Reader!.Type, other.Reader!.Type).Message),
                _ => throw TwoMethods(ofType.Key),
            };
        }

        static bool IsCloser(Type one, Type other) => one != other && one.IsAssignableTo(other);
    }

    private ArgumentException TwoMethods(string type) => new($"{_handler.Name} has two methods for events of type '{type}'");
}
