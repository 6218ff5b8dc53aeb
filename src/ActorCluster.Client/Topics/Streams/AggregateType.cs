using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Client;

/// <summary>The <c>Apply</c> methods of an aggregate, by the type of event that each takes.</summary>
internal sealed class AggregateType<T>
    where T : class, new()
{
    private static AggregateType<T>? s_instance;

    private readonly Dictionary<string, Method> _byType = [];
    private readonly AggregateAttribute _options = typeof(T).GetCustomAttribute<AggregateAttribute>() ?? new();

    private AggregateType()
    {
        const BindingFlags own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        for (var type = typeof(T); type is not null; type = type.BaseType)
        {
            foreach (var method in type.GetMethods(own).Where(method => method is { Name: "Apply", IsGenericMethod: false }))
            {
                Add(method);
            }
        }

        if (_byType.Count == 0)
        {
            throw new InvalidOperationException($"{typeof(T).Name} needs an instance method Apply for each class of event");
        }
    }

    /// <exception cref="InvalidOperationException">The class is no aggregate.</exception>
    public static AggregateType<T> Instance => s_instance ??= new();

    public int SnapshotEvery => _options.SnapshotEvery;

    public string SnapshotName { get; } = typeof(T).ToString();

    /// <summary>Changes with every change of the class's assembly.</summary>
    public string SnapshotTag { get; } = $"{typeof(T).Module.ModuleVersionId:N}";

    public T Apply(T state, Event stored)
    {
        if (_byType.TryGetValue(stored.Type, out var method))
        {
            return method.Apply(state, stored);
        }

        return _options.SkipOtherTypes ? state : throw Missing(stored.Type, $"at offset {stored.Offset}");
    }

    /// <summary>An event that the aggregate cannot fold would make its stream unreadable.</summary>
    public void RequireMethodsFor(IEnumerable<object> events)
    {
        var types = events.Select(each => (each as NewEvent)?.Type ?? StreamEvents.TypeOf(each.GetType()));
        if (!_options.SkipOtherTypes && types.FirstOrDefault(type => !_byType.ContainsKey(type)) is { } missing)
        {
            throw Missing(missing, "and nothing was appended");
        }
    }

    private static InvalidOperationException Missing(string type, string where) =>
        new($"{typeof(T).Name} has no Apply for events of type '{type}' {where}: add one, or [Aggregate(SkipOtherTypes = true)]");

    private void Add(MethodInfo method)
    {
        var returnsState = method.ReturnType == typeof(void) || method.ReturnType == typeof(T);
        if (method.GetParameters() is not [{ ParameterType: var data }] || !returnsState)
        {
            throw new InvalidOperationException($"{typeof(T).Name}.Apply must take one event, and return nothing or a {typeof(T).Name}");
        }

        var made = (Method)Activator.CreateInstance(typeof(Method<>).MakeGenericType(typeof(T), data), method)!;
        if (!_byType.TryAdd(StreamEvents.TypeOf(data), made) && _byType[StreamEvents.TypeOf(data)].GetType() != made.GetType())
        {
            throw new InvalidOperationException($"{typeof(T).Name} has two classes for events of type '{StreamEvents.TypeOf(data)}'");
        }
    }

    private abstract class Method
    {
        public abstract T Apply(T state, Event stored);
    }

    private sealed class Method<TEvent>(MethodInfo method) : Method
    {
        private readonly Func<T, TEvent, T> _apply = method.ReturnType == typeof(void)
            ? Returning(method.CreateDelegate<Action<T, TEvent>>())
            : method.CreateDelegate<Func<T, TEvent, T>>();

        public override T Apply(T state, Event stored) =>
            _apply(state, stored.DataAs<TEvent>() ?? throw new JsonException($"the data at offset {stored.Offset} is null"));

        private static Func<T, TEvent, T> Returning(Action<T, TEvent> change) => (state, data) =>
        {
            change(state, data);
            return state;
        };
    }
}
