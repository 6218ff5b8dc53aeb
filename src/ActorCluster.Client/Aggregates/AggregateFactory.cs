using System.Reflection;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates;

/// <summary>The ways to make an aggregate: from its first event with a static <c>Create</c> or a constructor, or empty.</summary>
internal sealed class AggregateFactory<T>
    where T : class
{
    private readonly Dictionary<Type, MethodBase> _byEventType = [];
    private readonly ConstructorInfo? _parameterless;

    public AggregateFactory()
    {
        var constructors = typeof(T).IsAbstract ? [] : typeof(T).GetConstructors(TypeFields.Declared);
        var factories = NamedCreate()
            .Where(method => method is { IsStatic: true, IsGenericMethod: false } && method.ReturnType.IsAssignableTo(typeof(T)));
        _parameterless = Array.Find(constructors, each => each.GetParameters().Length == 0);
        foreach (var method in factories.Concat<MethodBase>(constructors))
        {
            var parameters = method.GetParameters().Where(each => !ApplyMethod<T>.IsMetadata(each)).ToList();
            if (parameters is [{ ParameterType: var type }] && CanBeEvent(type))
            {
                _byEventType.TryAdd(type, method);
            }
        }
    }

    /// <summary>The parameter types. Some may be no events, such as a command or a record's only member.</summary>
    public IReadOnlyCollection<Type> EventTypes => _byEventType.Keys;

    public bool CanMakeEmpty => _parameterless is not null;

    public bool HasPublicConstructor => _parameterless is { IsPublic: true };

    public bool TakesMetadata => _byEventType.Values.Any(method => method.GetParameters().Length > 1);

    /// <summary>A line for each <c>Create</c> that takes a declared event, but has a signature that cannot be called.</summary>
    public IEnumerable<string> Mistakes() => NamedCreate()
        .SelectMany(method => method.GetParameters(), (_, parameter) => parameter.ParameterType)
        .Where(type => DeclaredTopic.Of(type) is not null && !_byEventType.ContainsKey(type))
        .Select(type => $"{typeof(T).Name}.Create never gets a {type.Name}: it must be static, take only the event "
            + $"(and optionally a StreamEvent), and return a {typeof(T).Name}");

    /// <summary>Null if the class has no parameterless constructor.</summary>
    public T? MakeEmpty() => (T?)_parameterless?.Invoke(BindingFlags.DoNotWrapExceptions, null, [], null);

    public T Make(Type eventType, object data, StreamEvent stored)
    {
        var method = _byEventType[eventType];
        var given = stored.Pending ?? stored;
        object[] arguments = [.. method.GetParameters().Select(each => ApplyMethod<T>.IsMetadata(each) ? given : data)];
        object? made;
        try
        {
            made = method is ConstructorInfo constructor
                ? constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, arguments, null)
                : method.Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null);
        }
        catch (Exception thrown) when (stored.NoteRejection(thrown))
        {
            throw;
        }

        return (T?)made ?? throw new InvalidOperationException($"{typeof(T).Name}.Create({eventType.Name}) returned null");
    }

    private static IEnumerable<MethodInfo> NamedCreate() => typeof(T).WithBaseClasses()
        .SelectMany(type => type.GetMethods(TypeFields.Declared | BindingFlags.Static))
        .Where(method => method.Name == "Create");

    private static bool CanBeEvent(Type type) =>
        type != typeof(T) && type is { IsEnum: false, HasElementType: false } && !TypeFields.IsOfFramework(type);
}
