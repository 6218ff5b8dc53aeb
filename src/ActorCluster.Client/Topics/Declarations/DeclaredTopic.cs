using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Topics.Declarations;

/// <summary>The event classes under one <see cref="TopicAttribute"/>, by the stored type names that they read.</summary>
internal sealed class DeclaredTopic
{
    private const int MaxNameLength = 200;

    private static readonly ConcurrentDictionary<Type, DeclaredTopic> s_byRoot = new();
    private static readonly ConcurrentDictionary<Type, DeclaredTopic?> s_byClass = new();

    private Dictionary<string, EventClass> _byStoredType = [];
    private List<string> _mistakes = [];

    private DeclaredTopic(Type root)
    {
        Root = root;
        Name = NameOn(root) ?? "";
        var types = EventClasses.TypesOf(root.Assembly).Where(type => !type.IsAbstract).ToList();
        var all = types.Where(root.IsAssignableFrom).Select(EventClass.Unchecked).ToList();
        Classes = all.FindAll(each => each.Problem is not null || !all.Exists(newer => newer.Upcasts(each.Type)));
        CheckRoot(types);
        foreach (var each in Classes)
        {
            Add(each);
        }
    }

    public string Name { get; }

    /// <summary>The interface or class that has the attribute.</summary>
    public Type Root { get; }

    /// <summary>The classes that readers get. A class that another one upcasts is not among them.</summary>
    public IReadOnlyList<EventClass> Classes { get; private set; }

    public IReadOnlyList<string> Mistakes => _mistakes;

    /// <summary>The stored types whose removal a service of this process has declared. Readers pass over their events.</summary>
    public ConcurrentDictionary<string, bool> RemovedTypes { get; } = [];

    /// <summary>The topic of an event class, or of one of its base types; null if it is not declared.</summary>
    public static DeclaredTopic? Of(Type type) => s_byClass.GetOrAdd(type, static type =>
        RootsOf(type) is [var first, ..] ? s_byRoot.GetOrAdd(first, static root => new(root)) : null);

    /// <summary>The classes that the loaded assemblies declare for a topic. They are searched only if the result is enumerated.</summary>
    public static IEnumerable<Type> LoadedClassesOf(string topic) =>
        from assembly in AppDomain.CurrentDomain.GetAssemblies()
        where assembly.GetReferencedAssemblies().Any(reference => reference.Name == typeof(TopicAttribute).Assembly.GetName().Name)
        from root in EventClasses.TypesOf(assembly)
        where EventClasses.IsLoadableAnd(() => NameOn(root) == topic)
        from each in Of(root)!.Classes
        select each.Type;

    /// <summary>Finds the classes that hot reload has added. Running readers hold the topics, so the objects stay.</summary>
    public static void SearchAgain()
    {
        s_byClass.Clear();
        foreach (var topic in s_byRoot.Values)
        {
            var found = new DeclaredTopic(topic.Root);
            topic._byStoredType = found._byStoredType;
            topic._mistakes = found._mistakes;
            topic.Classes = found.Classes;
        }
    }

    /// <summary>The topic to which an event class is published.</summary>
    /// <exception cref="InvalidOperationException">The class is not declared, or its declaration has mistakes.</exception>
    public static string NameOf(Type type)
    {
        var topic = Of(type) ?? throw new InvalidOperationException(NotDeclared(type));
        topic.Mistakes.ThrowIfAny();
        if (type.Assembly != topic.Root.Assembly)
        {
            throw new InvalidOperationException(topic.WhyNoEventIs(type));
        }

        return topic.Name;
    }

    /// <inheritdoc cref="NameOf(Type)"/>
    public static string NameFor(object data)
    {
        ArgumentNullException.ThrowIfNull(data);
        return NameOf(data.GetType());
    }

    public static string NotDeclared(Type type) =>
        $"{type.Name} is not a declared event: let it implement an interface that has [Topic(\"name\")]";

    /// <summary>Null if no class has this name or upcasts it.</summary>
    public EventClass? ClassOf(string storedType) => _byStoredType.GetValueOrDefault(storedType);

    /// <summary>The stored type names that are read as a class or its subclasses.</summary>
    public IEnumerable<string> StoredTypesOf(Type type) =>
        Classes.Where(each => each.Type.IsAssignableTo(type)).SelectMany(each => each.StoredTypes);

    /// <summary>Explains why none of the <see cref="Classes"/> is assignable to a type, and how to fix that.</summary>
    public string WhyNoEventIs(Type type)
    {
        if (Classes.FirstOrDefault(each => each.Upcasts(type)) is { } newer)
        {
            return $"each {type.Name} is upcast: take a {newer.Type.Name}";
        }

        return type.IsAssignableTo(Root) && type.Assembly != Root.Assembly
            ? $"{type.Name} is not in the assembly that declares topic '{Name}': move it to the project of {Root.Name}"
            : $"no event of topic '{Name}' is a {type.Name}: derive the event's class from {Root.Name}";
    }

    public JsonException Unknown(Event stored) => new(stored.IsTombstone
        ? $"offset {stored.Offset} deletes key '{stored.Key}': add a method that takes a {nameof(Tombstone)}, or set SkipOtherTypes"
        : $"{Root.Name} has no class for the event '{stored.Type}' at offset {stored.Offset}: add one, or set SkipOtherTypes");

    private static string? NameOn(Type type) => type.GetCustomAttribute<TopicAttribute>()?.Name;

    private static List<Type> RootsOf(Type type) =>
        [.. type.WithBaseClasses().Concat(type.GetInterfaces()).Where(each => each.IsDefined(typeof(TopicAttribute), inherit: false))];

    private void CheckRoot(List<Type> ofAssembly)
    {
        if (Name.Length is 0 or > MaxNameLength || !Name.All(each => char.IsAsciiLetterOrDigit(each) || ".-_:".Contains(each)))
        {
            _mistakes.Add($"the [Topic] of {Root.Name} is '{Name}': use 1 to {MaxNameLength} ASCII letters, digits and . - _ :");
        }

        if (Classes.Count == 0)
        {
            _mistakes.Add($"topic '{Name}' has no events: derive their classes from {Root.Name}, in the same project");
        }

        // Another module's copy of the contracts may declare the topic again. A class right beside this one is meant to join it.
        var neighbors = ofAssembly.Except([Root])
            .Where(type => type.Namespace == Root.Namespace && type.DeclaringType == Root.DeclaringType);
        if (neighbors.FirstOrDefault(type => NameOn(type) == Name) is { } other)
        {
            _mistakes.Add($"{Root.Name} and {other.Name} both declare topic '{Name}': put one [Topic] on an interface of all its events");
        }
    }

    private void Add(EventClass added)
    {
        if (added.Problem is { } problem)
        {
            _mistakes.Add(problem);
        }

        if (added.Type.IsGenericType)
        {
            _mistakes.Add($"{added.Type.Name} is generic, so a name cannot pick it: make it abstract, and derive a class for each event");
        }

        if (RootsOf(added.Type) is [var one, var other, ..])
        {
            _mistakes.Add($"{added.Type.Name} has a [Topic] from both {one.Name} and {other.Name}: remove one");
        }

        foreach (var storedType in added.StoredTypes)
        {
            if (!_byStoredType.TryAdd(storedType, added))
            {
                _mistakes.Add(StreamEvents.TwoClasses(storedType, _byStoredType[storedType].Type, added.Type).Message);
            }
        }
    }
}
