using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// Chooses the <see cref="ITopicHandler{T}"/> method of one class for an event. In this order, the event's type is looked up among:
/// <list type="number">
/// <item>the methods' <see cref="HandlesEventTypeAttribute"/>s;</item>
/// <item>the classes of the other methods, with their subclasses and the types that those upcast.</item>
/// </list>
/// The rest goes to a method for any JSON. Without one, the only unmarked method gets it, unless it is another class of the application.
/// </summary>
internal sealed class HandlerMethods
{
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
    {
        var contracts = handler.GetInterfaces().Where(IsContract).ToList();
        if (contracts.Count == 0 || handler.IsAbstract)
        {
            throw new ArgumentException($"{handler.Name} must be a concrete class that implements ITopicHandler<T>");
        }

        _handler = handler;
        _application = new(contracts.Select(contract => contract.GenericTypeArguments[0].Assembly).Append(handler.Assembly));
        _classesByType = new(IndexClasses);
        var unmarked = AddMarked(contracts);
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

    /// <summary>The classes that events are read as.</summary>
    public IReadOnlyList<Type> Classes { get; }

    /// <summary>The types of event that have a method by name.</summary>
    public IReadOnlyCollection<string> HandledTypes => _byType.Keys;

    /// <summary>The same without the classes of a method that may be meant for foreign types.</summary>
    public IReadOnlyCollection<string> ExpectedTypes { get; }

    /// <summary>Null if no method handles the event.</summary>
    public HandlerMethod? Find(Event received)
    {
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

    private static bool IsContract(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ITopicHandler<>);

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
        .Where(type => !type.GetInterfaces().Any(IsContract))
        .SelectMany(type => EventClass.Unchecked(type).StoredTypes, (type, storedType) => (Type: type, StoredType: storedType))
        .ToLookup(each => each.StoredType, each => each.Type);

    /// <returns>The methods without an attribute.</returns>
    private List<HandlerMethod> AddMarked(List<Type> contracts)
    {
        List<HandlerMethod> unmarked = [];
        foreach (var contract in contracts)
        {
            var method = HandlerMethod.Of(contract);
            var marks = _handler.GetInterfaceMap(contract).TargetMethods[0].GetCustomAttributes<HandlesEventTypeAttribute>().ToList();
            if (marks.Count == 0)
            {
                unmarked.Add(method);
            }

            var own = _application.All.Contains(method.DataType) ? EventClass.Of(method.DataType) : null;
            foreach (var type in marks.Select(mark => mark.Type).Distinct())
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
                [var first, ..] when closest.TrueForAll(each => each.DataType == first.DataType) => first with { Reader = null },
                _ => throw TwoMethods(ofType.Key),
            };
        }

        static bool IsCloser(Type one, Type other) => one != other && one.IsAssignableTo(other);
    }

    private ArgumentException TwoMethods(string type) => new($"{_handler.Name} has two methods for events of type '{type}'");
}
