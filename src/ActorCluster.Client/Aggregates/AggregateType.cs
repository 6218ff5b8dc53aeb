using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Aggregates;

/// <summary>Folds one event into an aggregate: reads it as its class, and calls the method that takes that class.</summary>
internal sealed class AggregateType<T>
    where T : class
{
    private static AggregateType<T>? s_instance;

    private readonly Guid _code = CodeUpdates.Latest;
    private readonly AggregateAttribute _options = typeof(T).GetCustomAttribute<AggregateAttribute>() ?? new();
    private readonly AggregateFactory<T> _factory = new();
    private readonly ConcurrentDictionary<Type, Route> _routes = new();
    private readonly ConcurrentDictionary<Type, string> _mistakesOfSubclasses = new();
    private readonly List<string> _mistakes = [];
    private readonly List<ApplyMethod<T>> _methods;
    private readonly AggregateIdentity? _identity;
    private readonly UndeclaredEvents<T>? _undeclared;
    private readonly Lazy<string> _codeFingerprint;

    private AggregateType()
    {
        _methods = ApplyMethod<T>.FindAll(_mistakes);
        var applied = _methods.ConvertAll(method => method.EventType);
        var firstEvents = _factory.EventTypes.ToList();
        if (EventReader.TopicsOf([.. applied, .. firstEvents]).Count > 0)
        {
            firstEvents.RemoveAll(type => DeclaredTopic.Of(type) is null);
            var reader = new EventReader(typeof(T), [.. applied, .. firstEvents]);
            Declaration = reader.Topic;
            _mistakes.AddRange(reader.Mistakes);
        }
        else
        {
            _undeclared = SearchUndeclared();
        }

        CheckMethods(hasCreate: firstEvents.Count > 0);
        _identity = BeginsEmpty ? null : new(typeof(T));
        CheckOptions();
        NeedsMetadata = _factory.TakesMetadata || _methods.Exists(method => method.TakesMetadata);
        _codeFingerprint = new(() => ApplicationCode.Around(applied.Append(typeof(T)).SelectMany(AssembliesOf)).Fingerprint);
    }

    /// <summary>For the check at startup, which collects the <see cref="Mistakes"/> of all classes.</summary>
    public static AggregateType<T> Unchecked => s_instance?._code == CodeUpdates.Latest ? s_instance! : s_instance = new();

    /// <exception cref="InvalidOperationException">The class has <see cref="Mistakes"/>.</exception>
    public static AggregateType<T> Instance
    {
        get
        {
            Unchecked.Mistakes.ThrowIfAny();
            return Unchecked;
        }
    }

    public static string NoTopic =>
        $"{typeof(T).Name} has no topic: let its events implement an interface that has [Topic(\"name\")]";

    public IReadOnlyList<string> Mistakes => _mistakes;

    /// <summary>Null if the aggregate's events are not declared.</summary>
    public DeclaredTopic? Declaration { get; }

    public string? Topic => Declaration?.Name;

    public int SnapshotEvery => _options.SnapshotEvery;

    /// <summary>Whether the aggregate has declared events, and skips the stored names that none of them has.</summary>
    public bool SkipsUnknownNames => _options.SkipOtherTypes && Declaration is not null;

    /// <inheritdoc cref="AggregateAttribute.IsImmutable"/>
    public bool IsDeclaredImmutable => _options.IsImmutable;

    /// <summary>The declared classes that the aggregate has no method for, and does not say that it ignores.</summary>
    private IEnumerable<Type> PassedOver =>
        DeclaredClasses.Where(type => RouteOf(type).IsPassedOver && !Array.Exists(_options.Ignores, type.IsAssignableTo));

    /// <summary>Whether the state may depend on an event's time or offset, which only the cluster knows.</summary>
    public bool NeedsMetadata { get; }

    /// <summary>Changes with any code that folding may run.</summary>
    public string CodeFingerprint => _codeFingerprint.Value;

    /// <summary>False if folding would set <c>Id</c> or <c>Version</c> on an object that others have too.</summary>
    public bool CanShareIdentity => _identity?.CanUnshare ?? true;

    /// <summary>
    /// Whether the class has undeclared events and a public parameterless constructor. Then an <c>Apply</c> goes before a <c>Create</c>,
    /// and <c>Id</c> and <c>Version</c> are the class's own.
    /// </summary>
    private bool BeginsEmpty => Declaration is null && _factory.HasPublicConstructor;

    private IEnumerable<Type> DeclaredClasses => (Declaration?.Classes ?? []).Select(each => each.Type);

    /// <summary>A line for each of <see cref="PassedOver"/>.</summary>
    public IEnumerable<string> DescribePassedOver() => PassedOver.Select(type =>
        $"{typeof(T).Name} takes no {type.Name}: give {typeof(T).Name} itself a method Apply({type.Name}), because one with another name "
        + $"or on a subclass is never called. Or declare [Aggregate(Ignores = [typeof({type.Name})])]");

    /// <summary>A line for each <c>Apply</c> that a state's subclass adds to the aggregate's own; empty if it has none.</summary>
    public string DescribeApplyOn(Type subclass) => _mistakesOfSubclasses.GetOrAdd(subclass, static type => string.Join(
        Environment.NewLine,
        ApplyMethod<T>.AddedBy(type).Select(method =>
            $"{method} can never be called, because only the methods of {typeof(T).Name} get events: let it override one, or rename it")));

    /// <summary>Whether the aggregate's <c>Id</c> is a typed ID, and this is one of another type.</summary>
    public bool IsForeignId(object id) => _identity?.IsForeign(id) == true;

    /// <param name="state">Null before the first event.</param>
    /// <param name="stored">The next event.</param>
    /// <returns>Null only while all events were passed over.</returns>
    public T? Apply(T? state, StreamEvent stored)
    {
        var next = TryApply(state, stored);
        if (next is null && !_options.SkipOtherTypes && !IsPassedOver(stored.Type) && !IsRemoved(stored))
        {
            throw Missing(stored.Type, stored.Offset > 0 ? $"at offset {stored.Offset}" : "and nothing was appended");
        }

        next ??= state;
        if (next is not null && _identity is not null)
        {
            next = ReferenceEquals(next, state) ? next : _identity.Unshared(next);
            _identity.Set(next, stored.Key, stored.Version);
        }

        return next;
    }

    /// <summary>An object on which <see cref="Apply"/> may set <c>Id</c> and <c>Version</c>, in place of a shared one.</summary>
    public T WithOwnIdentity(T shared) => _identity is null ? shared : _identity.Unshared(shared);

    /// <inheritdoc cref="AggregateIdentity.ProblemOf"/>
    public string? IdProblemOf(T state, string key) => _identity?.ProblemOf(state, key);

    /// <summary>Refuses an event that the aggregate could not fold, or would read as another class.</summary>
    public void RequireMethodsFor(IEnumerable<object> events)
    {
        foreach (var each in events)
        {
            var storedType = (each as NewEvent)?.Type ?? StreamEvents.TypeOf(each.GetType());
            var reader = ClassOf(storedType);
            if (reader is null && Declaration is not null && each is not NewEvent)
            {
                throw new InvalidOperationException(Declaration.WhyNoEventIs(each.GetType()));
            }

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

    private static Type? Closest(IEnumerable<Type> parameterTypes, Type eventClass, string method) =>
        parameterTypes.ClosestTo(eventClass) switch
        {
            [] => null,
            [var only] => only,
            [var one, var other, ..] => throw new InvalidOperationException(
                $"a {eventClass.Name} fits {typeof(T).Name}.{method}({one.Name}) and {method}({other.Name}): "
                + $"add {method}({eventClass.Name})"),
        };

    private InvalidOperationException Missing(string type, string where)
    {
        var fix = Declaration is null ? "add one, or [Aggregate(SkipOtherTypes = true)]"
            : Declaration.ClassOf(type) is not null ? "add one"
            : $"add a class of that name to {Declaration.Root.Name}, or give the renamed class [EventType(\"{type}\")]";
        if (ClassOf(type) is { } known && RouteOf(known.Type).CreateFrom is not null)
        {
            fix = "that event can only begin a stream, but this stream exists already";
        }

        return new($"{typeof(T).Name} has no Apply for events of type '{type}' {where}: {fix}");
    }

    private bool IsRemoved(StreamEvent stored) =>
        Declaration?.RemovedTypes.ContainsKey(stored.Type) == true && Declaration.ClassOf(stored.Type) is null;

    private bool IsPassedOver(string storedType) => Declaration?.ClassOf(storedType) is { } known && RouteOf(known.Type).IsPassedOver;

    /// <returns>Null if no method takes the event.</returns>
    private T? TryApply(T? state, StreamEvent stored)
    {
        if (ClassOf(stored.Type) is not { } reader)
        {
            return null;
        }

        var route = RouteOf(reader.Type);
        if (state is null && route.CreateFrom is { } parameterType)
        {
            return _factory.Make(parameterType, reader.Read(stored), stored);
        }

        return route.Method?.Apply(state ?? EmptyBefore(stored), reader.Read(stored), stored);
    }

    private T EmptyBefore(StreamEvent first)
    {
        var empty = _factory.MakeEmpty() ?? throw new InvalidOperationException(
            $"{typeof(T).Name} '{first.Key}' cannot begin with the event '{first.Type}': no static Create or constructor takes it");
        _identity?.Set(empty, first.Key, first.Version - 1);
        return empty;
    }

    private EventClass? ClassOf(string storedType) => Declaration?.ClassOf(storedType) ?? _undeclared?.ClassOf(storedType);

    private Route RouteOf(Type eventClass) => _routes.GetOrAdd(eventClass, static (type, self) => self.FindRoute(type), this);

    private Route FindRoute(Type eventClass)
    {
        var applied = Closest(_methods.Select(method => method.EventType), eventClass, "Apply");
        var createFrom = BeginsEmpty && applied is not null ? null : Closest(_factory.EventTypes, eventClass, "Create");
        var isPassedOver = Declaration is not null && applied is null && createFrom is null && !ApplyMethod<T>.HasHelperFor(eventClass);
        return new(createFrom, _methods.Find(method => method.EventType == applied), isPassedOver);
    }

    private UndeclaredEvents<T>? SearchUndeclared()
    {
        try
        {
            var found = new UndeclaredEvents<T>(_methods, _factory.EventTypes);
            foreach (var each in found.Classes)
            {
                RouteOf(each.Type);
            }

            return found;
        }
        catch (InvalidOperationException mistake)
        {
            _mistakes.Add(mistake.Message);
            return null;
        }
    }

    private void CheckMethods(bool hasCreate)
    {
        _mistakes.AddRange(_factory.Mistakes());
        if (!hasCreate && _methods.Count == 0)
        {
            _mistakes.Add($"{typeof(T).Name} needs a method Apply for each class of event");
        }

        if (!hasCreate && !_factory.CanMakeEmpty)
        {
            _mistakes.Add($"{typeof(T).Name} needs a static Create that takes its first event, or a parameterless constructor");
        }
    }

    private void CheckOptions()
    {
        foreach (var ignored in _options.Ignores.Where(ignored => !DeclaredClasses.Any(ignored.IsAssignableFrom)))
        {
            _mistakes.Add($"{typeof(T).Name} ignores {ignored.Name}, which is not a declared event of its topic: remove it from Ignores");
        }

        if (_options.IsImmutable && _methods.Find(method => method.ReturnsNothing) is { } changing)
        {
            _mistakes.Add($"{typeof(T).Name} is declared immutable, but {changing} returns nothing: let it return the new state");
        }

        if (_options.IsImmutable && !CanShareIdentity)
        {
            _mistakes.Add($"{typeof(T).Name} is declared immutable, but its Id or Version is set in place: make it a record with init");
        }
    }

    /// <param name="CreateFrom">The parameter type of the <c>Create</c> or constructor that takes the event if it is the first.</param>
    /// <param name="Method">The method that takes it otherwise.</param>
    /// <param name="IsPassedOver">Whether no method is meant for the class. A second event for <c>Create</c> remains an error.</param>
    private sealed record Route(Type? CreateFrom, ApplyMethod<T>? Method, bool IsPassedOver);
}
