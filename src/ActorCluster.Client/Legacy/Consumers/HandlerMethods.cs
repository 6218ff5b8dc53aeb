using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Legacy.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Legacy.Consumers;

/// <summary>
/// The methods of a handler whose events are not declared. These rules are frozen. In this order, an event's type is looked up among:
/// <list type="number">
/// <item>the methods' <see cref="HandlesEventTypeAttribute"/>s;</item>
/// <item>the classes of the other methods, with their subclasses and the types that those upcast.</item>
/// </list>
/// The rest goes to a method for any JSON. Without one, the only unmarked method gets it, unless it is another class of the application.
/// </summary>
internal sealed class HandlerMethods : IHandlerMethods
{
    private const int MaxWarnings = 100;

    private readonly ConcurrentDictionary<string, bool> _warnedTypes = new();
    private readonly Dictionary<(string Type, string? ClassHeader), HandlerMethod> _namesakes = [];
    private readonly HandlerMethod? _forTombstones;
    private readonly Type _handler;
    private readonly ApplicationClasses _application;
    private readonly Dictionary<string, HandlerMethod> _byType = [];
    private readonly HandlerMethod? _forAnyType;
    private readonly HandlerMethod? _forForeignTypes;
    private readonly Lazy<ILookup<string, Type>> _classesByType;
    private readonly Lazy<bool> _takesEventClass;
    private readonly HashSet<string> _markedTypes;

    /// <exception cref="ArgumentException">The class has no such method, or two for the same events.</exception>
    public HandlerMethods(Type handler)
        : this(handler, HandlerMethod.AllOf(handler))
    {
    }

    /// <summary>Also for a projection class, which has one method.</summary>
    public HandlerMethods(Type handler, List<HandlerMethod> methods)
    {
        _handler = handler;
        _application = new(methods.Select(method => method.DataType.Assembly).Append(handler.Assembly));
        _classesByType = new(IndexClasses);
        _forTombstones = methods.Find(method => method.DataType == typeof(Tombstone));
        var unmarked = AddMarked(methods.FindAll(method => method != _forTombstones));
        _markedTypes = [.. _byType.Keys];
        var untyped = unmarked.FindAll(method => !_application.Declares(method.DataType) || method.DataType.IsArray);
        _forAnyType = untyped.Count <= 1
            ? untyped.SingleOrDefault()
            : throw new ArgumentException($"{handler.Name} has two methods for all events: add [HandlesEventType(\"type\")]");
        var typed = unmarked.Except(untyped).ToList();
        AddByClass(typed);
        _forForeignTypes = typed is [var only] ? only : null;
        _takesEventClass = new(() => IsEventClass(_forForeignTypes!.DataType));
        ExpectedTypes = unmarked.Count == 1 ? _markedTypes : HandledTypes;
        var readers = _byType.Values.Select(method => method.Reader?.Type ?? method.DataType);
        var standAlone = unmarked.Select(method => method.DataType)
            .Where(type => !type.IsAbstract || !_byType.Values.Any(method => method.DataType == type));
        Classes = [.. readers.Union(standAlone)];
    }

    public bool SkipsOtherTypes { get; init; }

    public IReadOnlyList<Type> Classes { get; }

    public IReadOnlyCollection<string> HandledTypes => _byType.Keys;

    public IReadOnlyCollection<string> ExpectedTypes { get; }

    public HandlerMethod? Choose(Event received, Action<string> warn)
    {
        var method = Find(received);
        if (method is null && !SkipsOtherTypes)
        {
            throw new UnprocessableEventException(
                $"the handler has no method for events of type '{received.Type}': add one, or set SkipOtherTypes");
        }

        // An event without a type, such as a Kafka producer's, has no other name.
        if (method is null || !ReferenceEquals(method, _forForeignTypes) || received.Type.Length == 0)
        {
            return method;
        }

        // Another service's class may be meant for the method too, so skipping it is reported as well.
        if (!_warnedTypes.ContainsKey(received.Type) && _warnedTypes.Count < MaxWarnings && _warnedTypes.TryAdd(received.Type, true))
        {
            var name = method.DataType.Name;
            warn(SkipsOtherTypes
                ? $"{_handler.Name} skips events of type '{received.Type}'. If they are its {name}s, give that class an [EventType]. "
                    + "Naming all wanted types, as in a handler's [HandlesEventType], ends this warning"
                : $"{_handler.Name} reads events of type '{received.Type}' as {name}. If that is right, give that class an [EventType]; "
                    + "otherwise set SkipOtherTypes");
        }

        return SkipsOtherTypes ? null : method;
    }

    /// <summary>Null if no method fits the event.</summary>
    public HandlerMethod? Find(Event received)
    {
        if (received.IsTombstone && _forTombstones is not null)
        {
            return _forTombstones;
        }

        if (_namesakes.TryGetValue((received.Type, received.Headers.GetValueOrDefault(ClassHeader.Name)), out var ofWriter))
        {
            return ofWriter;
        }

        if (_byType.GetValueOrDefault(received.Type) is not { } named)
        {
            return _forAnyType ?? (_forForeignTypes is not null && !IsOfApplicationClass(received) ? _forForeignTypes : null);
        }

        if (!_markedTypes.Contains(received.Type) && named.Reader?.NamesakeOf(received) is not null)
        {
            return _forAnyType;
        }

        return IsObjectOfApplication(received) || IsAppendedByEarlierRelease(received) ? named : named with { IsForeign = true };
    }

    /// <summary>Whether the data and a class have members, but none in common. Then only their names are the same.</summary>
    private static bool IsUnrelated(Event received, Type type)
    {
        var members = type.GetMembers(BindingFlags.Instance | BindingFlags.Public).Where(member => member is PropertyInfo or FieldInfo)
            .Select(member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var json = JsonElement.Parse(received.Data.Span, new() { MaxDepth = JsonSyntax.MaxDepth });
        var names = json.ValueKind == JsonValueKind.Object ? json.EnumerateObject().Select(property => property.Name).ToList() : [];
        return names.Count > 0 && !names.Exists(name => members.Contains(name.Replace("_", "", StringComparison.Ordinal)));
    }

    /// <summary>Earlier releases appended objects without a <see cref="ClassHeader"/>, but with such an ID.</summary>
    private static bool IsAppendedByEarlierRelease(Event received) =>
        !received.Headers.ContainsKey(ClassHeader.Name) && Guid.TryParseExact(received.MessageId, "N", out _);

    private bool IsObjectOfApplication(Event received) =>
        ClassHeader.AssemblyOf(received) is { } assembly && _application.HasAssembly(assembly);

    private bool IsOfApplicationClass(Event received) => IsObjectOfApplication(received)
        || _classesByType.Value[received.Type].Any(type => IsAppendedByEarlierRelease(received)
            || (IsSiblingOf(type) && (type.IsDefined(typeof(EventTypeAttribute)) || !IsUnrelated(received, type))));

    /// <summary>
    /// Whether the only method's class is an event as well, and no view. A string-typed "Withdrawn" may be read as an AmountView, but not
    /// as the Deposited of an aggregate.
    /// </summary>
    private bool IsSiblingOf(Type other)
    {
        var own = _forForeignTypes!.DataType;
        var families = own.GetInterfaces().Append(own.BaseType).OfType<Type>().Where(_application.Declares);
        return _takesEventClass.Value || families.Any(other.IsAssignableTo);
    }

    private bool IsEventClass(Type type) => type.IsAbstract || type.IsDefined(typeof(EventTypeAttribute))
        || EventClass.Unchecked(type).StoredTypes.Count > 1 || _application.Applies(type);

    private ILookup<string, Type> IndexClasses() => _application.All
        .Where(type => !type.GetInterfaces().Any(HandlerMethod.IsContract))
        .SelectMany(type => EventClass.Unchecked(type).StoredTypes, (type, storedType) => (Type: type, StoredType: storedType))
        .ToLookup(each => each.StoredType, each => each.Type);

    /// <returns>The methods without an attribute.</returns>
    private List<HandlerMethod> AddMarked(List<HandlerMethod> methods)
    {
        List<HandlerMethod> unmarked = [];
        foreach (var method in methods)
        {
            if (method.MarkedTypes.Count == 0)
            {
                unmarked.Add(method);
            }

            var own = _application.All.Contains(method.DataType) ? EventClass.Of(method.DataType) : null;
            foreach (var type in method.MarkedTypes)
            {
                if (!_byType.TryAdd(type, method with { Reader = own?.StoredTypes.Contains(type) == true ? own : null }))
                {
                    throw TwoMethods(type);
                }
            }
        }

        return unmarked;
    }

    private void AddByClass(List<HandlerMethod> methods)
    {
        var classes = _application.All.Where(type => methods.Exists(method => type.IsAssignableTo(method.DataType)))
            .Select(EventClass.Of).ToList();
        var candidates = from each in classes
                         where !classes.Exists(newer => newer.Upcasts(each.Type)) || methods.Exists(method => method.DataType == each.Type)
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
                [var first, ..] when closest.TrueForAll(each => each.DataType == first.DataType) => AddNamesakes(ofType.Key, closest),
                _ => throw TwoMethods(ofType.Key),
            };
        }

        static bool IsCloser(Type one, Type other) => one != other && one.IsAssignableTo(other);
    }

    /// <summary>Several subclasses of one method's class have one name, so only an event's header can tell which has written it.</summary>
    /// <returns>The method for an event without that header.</returns>
    private HandlerMethod AddNamesakes(string type, List<HandlerMethod> namesakes)
    {
        var byHeader = namesakes.GroupBy(each => ClassHeader.ValueOf(each.Reader!.Type));
        foreach (var distinct in byHeader.Where(same => same.Count() == 1))
        {
            _namesakes[(type, distinct.Key)] = distinct.Single();
        }

        return namesakes[0] with { Reader = null };
    }

    private ArgumentException TwoMethods(string type) => new($"{_handler.Name} has two methods for events of type '{type}'");
}
