using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Chooses the class that reads each stored type of event, and the <c>Apply</c> method of an aggregate that takes it.</summary>
internal sealed class AggregateType<T>
    where T : class, new()
{
    private static AggregateType<T>? s_instance;

    private readonly AggregateAttribute _options = typeof(T).GetCustomAttribute<AggregateAttribute>() ?? new();
    private readonly List<ApplyMethod<T>> _methods = ApplyMethod<T>.FindAll();
    private readonly ConcurrentDictionary<string, Route?> _routes = new();
    private readonly Lazy<string> _codeFingerprint;

    private AggregateType()
    {
        if (_methods.Count == 0)
        {
            throw new InvalidOperationException($"{typeof(T).Name} needs a method Apply for each class of event");
        }

        _methods.ForEach(AddRoutes);
        NeedsMetadata = _methods.Exists(method => method.TakesMetadata);
        _codeFingerprint = new(() => ApplicationCode.Around(
            _methods.Select(method => method.EventType).Append(typeof(T)).SelectMany(AssembliesOf)).Fingerprint);
    }

    /// <exception cref="InvalidOperationException">The class is no aggregate, or one of its methods would never be called.</exception>
    public static AggregateType<T> Instance => s_instance ??= new();

    public int SnapshotEvery => _options.SnapshotEvery;

    /// <summary>Whether the state may depend on an event's time or offset, which only the cluster knows.</summary>
    public bool NeedsMetadata { get; }

    /// <summary>Changes with any code that folding may run.</summary>
    public string CodeFingerprint => _codeFingerprint.Value;

    public T Apply(T state, StreamEvent stored)
    {
        if (RouteOf(stored.Type) is { } route)
        {
            if (route.Class.NamesakeOf(stored) is { } writer)
            {
                throw new InvalidOperationException(
                    $"there are two classes for events of type '{stored.Type}': version {stored.Version} is a {writer}, and "
                    + $"{typeof(T).Name} would read it as a {route.Class.Type}. If that is right, give the latter "
                    + $"[EventType(\"{stored.Type}\")]; otherwise read both with an [Upcast(\"{stored.Type}\")]");
            }

            return route.Method.Apply(state, route.Class.Read(stored), stored);
        }

        var place = stored.Offset > 0 ? $"at offset {stored.Offset}" : "and nothing was appended";
        return _options.SkipOtherTypes ? state : throw Missing(stored.Type, place);
    }

    /// <summary>Refuses an event that the aggregate could not fold, or would read as another class.</summary>
    public void RequireMethodsFor(IEnumerable<object> events)
    {
        foreach (var each in events)
        {
            var storedType = (each as NewEvent)?.Type ?? StreamEvents.TypeOf(each.GetType());
            var reader = RouteOf(storedType)?.Class;
            if (reader is null && !_options.SkipOtherTypes)
            {
                throw Missing(storedType, "and nothing was appended");
            }

            if (reader is not null && each is not NewEvent && reader.Type != each.GetType() && !reader.Upcasts(each.GetType()))
            {
                throw StreamEvents.TwoClasses(storedType, reader.Type, each.GetType());
            }
        }
    }

    private static IEnumerable<Assembly> AssembliesOf(Type type) =>
        type.GenericTypeArguments.SelectMany(AssembliesOf).Append(type.Assembly);

    private static InvalidOperationException Missing(string type, string where) =>
        new($"{typeof(T).Name} has no Apply for events of type '{type}' {where}: add one, or [Aggregate(SkipOtherTypes = true)]");

    private void AddRoutes(ApplyMethod<T> method)
    {
        var own = EventClass.Of(method.EventType);
        var isAbstract = method.EventType.IsAbstract;
        var subclasses = isAbstract ? EventClasses.Under(method.EventType, typeof(T).Assembly) : [];
        if (isAbstract ? subclasses.Count == 0 : own.Name is null)
        {
            var cause = isAbstract ? $"no class of the application is a {own.Type.Name}" : $"a {own.Type.Name} needs an [EventType]";
            throw new InvalidOperationException($"{method} can never be called: {cause}");
        }

        // An abstract class keeps its own name too: with [JsonDerivedType], events may be stored under it.
        foreach (var reader in subclasses.Append(own))
        {
            var route = new Route(reader.Checked(), MethodFor(reader.Type));
            foreach (var storedType in reader.StoredTypes)
            {
                if (_routes.GetOrAdd(storedType, route)!.Class is var first && first.Type != reader.Type)
                {
                    throw StreamEvents.TwoClasses(storedType, first.Type, reader.Type);
                }
            }
        }
    }

    private Route? RouteOf(string storedType) => _routes.TryGetValue(storedType, out var known) ? known : Search(storedType);

    /// <summary>Subclasses of concrete classes are rare, so the application is searched for them only when a type is unknown.</summary>
    private Route? Search(string storedType)
    {
        const int maxRememberedTypes = 10_000;
        var readers = _methods.Select(method => method.EventType).Where(type => type is { IsSealed: false, IsAbstract: false })
            .SelectMany(type => EventClasses.Find(storedType, type, typeof(T).Assembly)).DistinctBy(reader => reader.Type).ToList();
        var route = readers switch
        {
            [] => null,
            [var only] => new Route(only.Checked(), MethodFor(only.Type)),
            [var one, var other, ..] => throw StreamEvents.TwoClasses(storedType, one.Type, other.Type),
        };
        return _routes.Count < maxRememberedTypes ? _routes.GetOrAdd(storedType, route) : route;
    }

    /// <summary>The most specific method, as C# would choose it.</summary>
    private ApplyMethod<T> MethodFor(Type eventClass)
    {
        var fitting = _methods.FindAll(method => method.EventType.IsAssignableFrom(eventClass));
        return fitting.Find(method => fitting.TrueForAll(other => other.EventType.IsAssignableFrom(method.EventType)))
            ?? throw new InvalidOperationException(
                $"a {eventClass.Name} fits {string.Join(" and ", fitting)}: add an Apply({eventClass.Name})");
    }

    private sealed record Route(EventClass Class, ApplyMethod<T> Method);
}
