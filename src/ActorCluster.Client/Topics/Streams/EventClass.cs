using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>A class of events, and how it reads each stored type: its own, and those of its <see cref="UpcastAttribute"/>s.</summary>
internal sealed class EventClass
{
    private const BindingFlags AllDeclared = TypeFields.Declared | BindingFlags.Static;

    private static readonly ConcurrentDictionary<Type, EventClass> s_known = new();

    private readonly Dictionary<string, Func<Event, object>> _readers = [];
    private readonly Dictionary<string, Type> _storedClasses = [];
    private readonly HashSet<Type> _olderClasses = [];
    private readonly bool _readsNameDirectly;

    /// <param name="type">The class.</param>
    /// <param name="newer">The classes that upcast this one, to find a cycle.</param>
    private EventClass(Type type, Type[] newer)
    {
        Type = type;
        Name = StreamEvents.TryTypeOf(type);
        foreach (var method in type.GetMethods(AllDeclared).Where(method => method.IsDefined(typeof(UpcastAttribute), inherit: false)))
        {
            if (AddUpcast(method, newer) is { } problem)
            {
                Problem = $"[Upcast] {type.Name}.{method.Name} {problem}";
            }
        }

        _readsNameDirectly = Name is not null && _readers.TryAdd(Name, stored => ReadAs(type, stored));
        if (_readsNameDirectly)
        {
            _storedClasses[Name!] = type;
        }
    }

    public Type Type { get; }

    /// <summary>The type under which its events are stored; null if the class cannot name one.</summary>
    public string? Name { get; }

    /// <summary>What is wrong with one of its upcasts; null if nothing is.</summary>
    public string? Problem { get; }

    public bool HasUpcasts => _olderClasses.Count > 0;

    public IReadOnlyCollection<string> StoredTypes => _readers.Keys;

    /// <summary>For each stored type, the class as which its JSON is read before any upcast.</summary>
    public IReadOnlyDictionary<string, Type> StoredClasses => _storedClasses;

    /// <exception cref="InvalidOperationException">One of the class's upcasts is malformed.</exception>
    public static EventClass Of(Type type) => Unchecked(type).Checked();

    /// <summary>For a search, which must not fail because of a class that it does not choose.</summary>
    public static EventClass Unchecked(Type type) => s_known.GetOrAdd(type, static type => new(type, []));

    public static void Forget() => s_known.Clear();

    /// <inheritdoc cref="Of"/>
    public EventClass Checked() => Problem is null ? this : throw new InvalidOperationException(Problem);

    /// <summary>Whether the events of an older class become this one, in one step or several.</summary>
    public bool Upcasts(Type older) => _olderClasses.Contains(older);

    /// <summary>Whether one of the class's upcasts reads a stored type.</summary>
    public bool Upcasts(string storedType) => _readers.ContainsKey(storedType) && !(_readsNameDirectly && storedType == Name);

    /// <summary>Reads an event that has one of the <see cref="StoredTypes"/>.</summary>
    /// <exception cref="JsonException">The data is null or does not fit, or a member seems to have been renamed.</exception>
    public object Read(Event stored) => _readers[stored.Type](stored);

    /// <summary>As <see cref="Read"/>, for data that no version of this class has written. Its members may differ in any way.</summary>
    public object ReadForeign(Event stored) =>
        _readsNameDirectly && stored.Type == Name ? ReadAs(Type, stored, findsRenames: false) : Read(stored);

    private static object ReadAs(Type type, Event stored, bool findsRenames = true)
    {
        try
        {
            return stored.Values.ReadEvent(stored.Data, type, findsRenames) ?? throw new JsonException("the data is null");
        }
        catch (JsonException cause)
        {
            var place = stored.Offset > 0 ? $"the event '{stored.Type}' at offset {stored.Offset}" : $"the new event '{stored.Type}'";
            throw new JsonException($"{place} cannot be read as {type.Name}: {cause.Message}", cause.Path, null, null, cause);
        }
    }

    /// <returns>What is wrong with the method; null if it was added.</returns>
    private string? AddUpcast(MethodInfo method, Type[] newer)
    {
        if (!method.IsStatic || method.ContainsGenericParameters || method.ReturnType != Type
            || method.GetParameters() is not [{ ParameterType: { IsByRef: false } older }])
        {
            return $"must be static, take the old event, and return a {Type.Name}";
        }

        if (older == Type || newer.Contains(older))
        {
            return $"forms a cycle with {older.Name}";
        }

        _olderClasses.Add(older);
        if (method.GetCustomAttribute<UpcastAttribute>()!.StoredType is { } storedType)
        {
            return AddReader(storedType, older, method, stored => ReadAs(older, stored));
        }

        var source = new EventClass(older, [.. newer, Type]);
        if (source.Name is null || TypeFields.IsOfFramework(older))
        {
            return "must name the stored type, as in [Upcast(\"Deposited\")]";
        }

        if (Name is not null && source.StoredTypes.Contains(Name))
        {
            return $"has two classes for events of type '{Name}': give {Type.Name} a new [EventType]";
        }

        _olderClasses.UnionWith(source._olderClasses);
        return source.Problem ?? source.StoredClasses.Select(each => AddReader(each.Key, each.Value, method, source.Read))
            .OfType<string>().FirstOrDefault();
    }

    private string? AddReader(string storedType, Type storedClass, MethodInfo upcast, Func<Event, object> readOld)
    {
        _storedClasses.TryAdd(storedType, storedClass);
        return _readers.TryAdd(storedType, Convert) ? null : $"is the second upcast for events of type '{storedType}'";

        object Convert(Event stored) => upcast.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [readOld(stored)], null)
            ?? throw new InvalidOperationException($"[Upcast] {Type.Name}.{upcast.Name} returned null at offset {stored.Offset}");
    }
}
