using System.Linq.Expressions;
using System.Reflection;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>One <c>Apply</c> method of an aggregate.</summary>
internal sealed class ApplyMethod<T>
    where T : class
{
    private const BindingFlags AllDeclared = TypeFields.Declared | BindingFlags.Static;

    private readonly MethodInfo _method;
    private readonly Func<T, object, StreamEvent, T?> _apply;
    private bool _mayDispatch;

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

    /// <summary>The methods to fold with. One of a subclass replaces that of its base class for the same events.</summary>
    /// <exception cref="InvalidOperationException">A method would never be called.</exception>
    public static List<ApplyMethod<T>> FindAll()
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
                throw new InvalidOperationException($"{Describe(method)} can never be called: it must not be generic, must take one event "
                    + $"(also a {typeof(T).Name} if static, and optionally a StreamEvent), and return nothing or a {typeof(T).Name}");
            }
            else if (rival is not null && !rival.Overrides(method) && !method.IsStatic && !IsOfInterface(method))
            {
                throw new InvalidOperationException($"{Describe(method)} can never be called: {rival} takes the same events");
            }
        }

        found.ForEach(method => method._mayDispatch = method.MayDispatchTo(found));
        return found.FindAll(method => !method._mayDispatch || DynamicCalls.HasOtherCandidate(method._method));
    }

    public T Apply(T state, object data, StreamEvent stored)
    {
        if (_mayDispatch)
        {
            throw new InvalidOperationException(
                $"only {this} takes a {data.GetType().Name}, and it may call itself without end, because its class uses 'dynamic'. "
                + "If it is a dispatcher, rename it. If it handles events, give it a StreamEvent parameter");
        }

        return _apply(state, data, stored) ?? throw new InvalidOperationException($"{this} returned null");
    }

    public override string ToString() => Describe(_method);

    /// <summary><c>Apply(object e) => Apply((dynamic)e)</c> would call itself without end for an event that no other takes.</summary>
    private bool MayDispatchTo(List<ApplyMethod<T>> methods) =>
        methods.Exists(other => other != this && EventType.IsAssignableFrom(other.EventType)) && DynamicCalls.MayReach(_method);

    private bool Overrides(MethodInfo other) => _method.DeclaringType != other.DeclaringType && _method.IsStatic == other.IsStatic;

    private static string Describe(MethodInfo method) =>
        $"{typeof(T).Name}.Apply({string.Join(", ", method.GetParameters().Select(parameter => parameter.ParameterType.Name))})";

    private static IEnumerable<Type> Hierarchy()
    {
        for (var type = typeof(T); type is not null; type = type.BaseType)
        {
            yield return type;
        }
    }

    /// <summary>In the order of precedence: instance methods, static ones, explicit implementations and interfaces' defaults.</summary>
    private static IEnumerable<MethodInfo> Candidates()
    {
        var declared = Hierarchy().SelectMany(type => type.GetMethods(AllDeclared)).ToList();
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

    private static bool IsMetadata(ParameterInfo parameter) =>
        parameter.ParameterType == typeof(StreamEvent) || parameter.ParameterType == typeof(Event);

    private static bool IsOfInterface(MethodInfo method) => method.Name != "Apply" || method.DeclaringType!.IsInterface;

    /// <summary>
    /// A static or generic method with another signature counts as a helper: an event that was meant for it fails the load anyway. An
    /// aggregate that skips other types would hide that mistake, so there a helper must not look like a handler.
    /// </summary>
    private static bool IsHelper(MethodInfo method)
    {
        var skipsEvents = typeof(T).GetCustomAttribute<AggregateAttribute>()?.SkipOtherTypes == true;
        var looksLikeHandler = (method.IsPublic || !method.IsGenericMethod)
            && (method.ReturnType == typeof(void) || method.ReturnType == typeof(T))
            && method.GetParameters().Count(parameter => !IsMetadata(parameter) && parameter.ParameterType != typeof(T)) == 1;
        return IsOfInterface(method) || ((method.IsStatic || method.IsGenericMethod) && !(skipsEvents && looksLikeHandler));
    }
}
