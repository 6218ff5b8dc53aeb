using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates;

/// <summary>One <c>Apply</c> method of an aggregate.</summary>
internal sealed class ApplyMethod<T>
    where T : class
{
    private const BindingFlags AllDeclared = TypeFields.Declared | BindingFlags.Static;

    private readonly MethodInfo _method;
    private readonly Func<T, object, StreamEvent, T?> _apply;
    private ApplyRole _role;

    private ApplyMethod(MethodInfo method, ParameterInfo eventParameter)
    {
        _method = method;
        EventType = eventParameter.ParameterType;
        TakesMetadata = method.GetParameters().Any(IsMetadata);
        var state = Expression.Parameter(typeof(T));
        var data = Expression.Parameter(typeof(object));
        var stored = Expression.Parameter(typeof(StreamEvent));
        var arguments = method.GetParameters().Select(Expression (parameter) =>
            parameter.Position == eventParameter.Position ? Expression.Convert(data, EventType) : IsMetadata(parameter) ? stored : state);
        var call = Expression.Call(method.IsStatic ? null : state, method, arguments);
        Expression body = method.ReturnType == typeof(void) ? Expression.Block(call, state) : call;
        _apply = Expression.Lambda<Func<T, object, StreamEvent, T?>>(body, state, data, stored).Compile();
    }

    /// <summary>The class, base class or interface of the events that it takes.</summary>
    public Type EventType { get; }

    public bool TakesMetadata { get; }

    /// <summary>Whether it can only have an effect by changing the object.</summary>
    public bool ReturnsNothing => _method.ReturnType == typeof(void);

    /// <summary>The methods to fold with. One of a subclass replaces that of its base class for the same events.</summary>
    /// <param name="mistakes">Gets a line for each method that would never be called.</param>
    public static List<ApplyMethod<T>> FindAll(List<string> mistakes)
    {
        List<ApplyMethod<T>> found = [];
        foreach (var method in Candidates())
        {
            var made = TryMake(method);
            var rival = found.Find(other => other.EventType == made?.EventType);
            if (made is not null && rival is null)
            {
                found.Add(made);
            }
            else if (made is null && !IsHelper(method))
            {
                mistakes.Add($"{Describe(method)} can never be called: it must not be generic, must take one event "
                    + $"(also a {typeof(T).Name} if static, and optionally a StreamEvent), and return nothing or a {typeof(T).Name}");
            }
            else if (rival is not null && !rival.Overrides(method) && !method.IsStatic && !IsOfInterface(method))
            {
                mistakes.Add($"{Describe(method)} can never be called: {rival} takes the same events");
            }
        }

        found.ForEach(method => method._role = method.RoleAmong(found));
        return found.FindAll(method => method._role != ApplyRole.Dispatcher);
    }

    /// <summary>Whether a static or generic <c>Apply</c> could take an event, which then must not be passed over in silence.</summary>
    public static bool HasHelperFor(Type eventClass) => Candidates().Where(method => method.IsStatic || method.IsGenericMethod)
        .SelectMany(method => method.GetParameters(), (_, parameter) => parameter.ParameterType)
        .Any(type => (type.IsGenericParameter ? type.GetGenericParameterConstraints() : [type]).All(eventClass.IsAssignableTo));

    /// <summary>The names of a subclass's methods that look like an <c>Apply</c>, and implement no method of the aggregate.</summary>
    public static IEnumerable<string> AddedBy(Type subclass) =>
        from type in subclass.WithBaseClasses().Where(type => !type.IsAssignableFrom(typeof(T)))
        from method in type.GetMethods(TypeFields.Declared)
        where method.Name == "Apply" && !method.GetBaseDefinition().DeclaringType!.IsAssignableFrom(typeof(T))
        let events = method.GetParameters().Where(parameter => !IsMetadata(parameter)).ToList()
        where events.Count == 1 && !Candidates().Any(own => IsImplementedBy(own, method))
        select $"{type.Name}.Apply({events[0].ParameterType.Name})";

    public T Apply(T state, object data, StreamEvent stored)
    {
        if (_role == ApplyRole.Unknown)
        {
            throw new InvalidOperationException(
                $"only {this} takes a {data.GetType().Name}, and it may call itself without end, because its class uses 'dynamic'. "
                + "If it is a dispatcher, rename it. If it handles events, give it a StreamEvent parameter");
        }

        T? next;
        try
        {
            next = _apply(state, data, stored.Pending ?? stored);
        }
        catch (Exception thrown) when (stored.NoteRejection(thrown))
        {
            throw;
        }

        return next ?? throw new InvalidOperationException($"{this} returned null");
    }

    public override string ToString() => Describe(_method);

    private ApplyRole RoleAmong(List<ApplyMethod<T>> methods)
    {
        var narrower = methods.Where(other => other != this).Select(other => other.EventType).Where(EventType.IsAssignableFrom).ToList();
        return DynamicCalls.RoleOf(_method, EventType, narrower, standIn =>
        {
            var scratch = new AggregateFactory<T>().MakeEmpty() ?? (T)RuntimeHelpers.GetUninitializedObject(typeof(T));
            _apply(scratch, standIn!, new StreamEvent(new Wire.Topics.Event(), version: 1));
        });
    }

    /// <summary>An override with a narrower result, like an interface's implementation, has no base definition.</summary>
    private static bool IsImplementedBy(MethodInfo own, MethodInfo other) => own.IsVirtual && other.IsVirtual
        && own.GetParameters().Select(each => each.ParameterType).SequenceEqual(other.GetParameters().Select(each => each.ParameterType));

    private bool Overrides(MethodInfo other) => _method.DeclaringType != other.DeclaringType && _method.IsStatic == other.IsStatic;

    private static string Describe(MethodInfo method) =>
        $"{typeof(T).Name}.Apply({string.Join(", ", method.GetParameters().Select(parameter => parameter.ParameterType.Name))})";

    /// <summary>In the order of precedence: instance methods, static ones, explicit implementations and interfaces' defaults.</summary>
    private static IEnumerable<MethodInfo> Candidates()
    {
        var declared = typeof(T).WithBaseClasses().SelectMany(type => type.GetMethods(AllDeclared)).ToList();
        var defaults = typeof(T).GetInterfaces().SelectMany(type => type.GetMethods(TypeFields.Declared));
        return declared.Where(method => method.Name == "Apply").OrderBy(method => method.IsStatic)
            .Concat(declared.Where(method => method.Name.EndsWith(".Apply", StringComparison.Ordinal)))
            .Concat(defaults.Where(method => method is { Name: "Apply", IsAbstract: false }));
    }

    private static ApplyMethod<T>? TryMake(MethodInfo method)
    {
        var parameters = method.GetParameters().Where(parameter => !IsMetadata(parameter)).ToList();
        var takesState = parameters.RemoveAll(parameter => method.IsStatic && IsState(parameter.ParameterType)) == 1;
        var returnsState = method.ReturnType == typeof(void) || method.ReturnType == typeof(T);
        return !method.IsGenericMethod && returnsState && takesState == method.IsStatic
            && parameters is [{ ParameterType: { IsByRef: false, IsByRefLike: false, IsPointer: false } } only]
                ? new(method, only)
                : null;

        bool IsState(Type type) => type == typeof(T) || type == method.DeclaringType;
    }

    public static bool IsMetadata(ParameterInfo parameter) =>
        parameter.ParameterType == typeof(StreamEvent) || parameter.ParameterType == typeof(Event);

    private static bool IsOfInterface(MethodInfo method) => method.Name != "Apply" || method.DeclaringType!.IsInterface;

    /// <summary>
    /// A static or generic method with another signature counts as a helper: an event that was meant for it fails the load anyway. An
    /// aggregate that skips other types would hide that mistake. There, a method that looks like a handler is refused if the events are
    /// declared, or if the class has no other method that could call it.
    /// </summary>
    private static bool IsHelper(MethodInfo method)
    {
        var skipsEvents = typeof(T).GetCustomAttribute<AggregateAttribute>()?.SkipOtherTypes == true;
        var looksLikeHandler = (method.IsPublic || !method.IsGenericMethod)
            && (method.ReturnType == typeof(void) || method.ReturnType == typeof(T))
            && method.GetParameters().Count(parameter => !IsMetadata(parameter) && parameter.ParameterType != typeof(T)) == 1;
        var isMistake = skipsEvents && looksLikeHandler && (HasDeclaredEvents() || !MayHaveCaller(method));
        return IsOfInterface(method) || ((method.IsStatic || method.IsGenericMethod) && !isMistake);
    }

    private static bool HasDeclaredEvents() =>
        Candidates().SelectMany(method => method.GetParameters()).Any(parameter => DeclaredTopic.Of(parameter.ParameterType) is not null);

    private static bool MayHaveCaller(MethodInfo method) => typeof(T).WithBaseClasses().Where(method.DeclaringType!.IsAssignableFrom)
        .SelectMany(type => type.GetMethods(AllDeclared))
        .Any(other => other != method && !TypeFields.IsGenerated(other));
}
