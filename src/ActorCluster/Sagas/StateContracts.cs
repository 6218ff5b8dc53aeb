using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Sagas;

/// <summary>Corrects the contracts of System.Text.Json where a saga's state would not come back as it was written.</summary>
internal static class StateContracts
{
    private const BindingFlags Private = BindingFlags.Static | BindingFlags.NonPublic;

    public static JsonSerializerOptions Faithful(JsonSerializerOptions options) => Modified(options, type =>
    {
        if (Is(type.Type, typeof(Stack<>)) && type is { Kind: JsonTypeInfoKind.Enumerable, OnDeserialized: null })
        {
            type.OnDeserialized = Generic<Action<object>>(nameof(Reverse), type.Type);
        }

        foreach (var property in type.Properties)
        {
            WriteZero(property);
            KeepComparer(property);
        }
    });

    /// <summary>Options that throw <see cref="SubclassException"/> if an object is written as one of its base classes.</summary>
    public static JsonSerializerOptions RefusingSubclasses(JsonSerializerOptions options) => Modified(options, type =>
    {
        if (type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false })
        {
            type.OnSerializing += value =>
            {
                if (value.GetType() != type.Type)
                {
                    throw new SubclassException($"a {value.GetType().Name} is kept only as a {type.Type.Name}: add [JsonDerivedType]");
                }
            };
        }
    });

    private static JsonSerializerOptions Modified(JsonSerializerOptions options, Action<JsonTypeInfo> modifier) =>
        new(options) { TypeInfoResolver = (options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(modifier) };

    private static bool Is(Type type, Type generic) => type.IsGenericType && type.GetGenericTypeDefinition() == generic;

    private static T Generic<T>(string method, Type collection)
        where T : Delegate =>
        typeof(StateContracts).GetMethod(method, Private)!.MakeGenericMethod(collection.GenericTypeArguments).CreateDelegate<T>();

    /// <summary>A false or a zero that is left out would get the value of its initializer again.</summary>
    private static void WriteZero(JsonPropertyInfo property)
    {
        var type = property.PropertyType;
        var condition = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            ?? (property.ShouldSerialize is null ? property.Options.DefaultIgnoreCondition : JsonIgnoreCondition.Never);

        // The defaults of other structs, such as JsonElement, cannot always be written.
        if (condition == JsonIgnoreCondition.WhenWritingDefault
            && (type.IsPrimitive || type == typeof(decimal) || type == typeof(TimeSpan)
                || (type.IsEnum && Enum.IsDefined(type, Enum.ToObject(type, 0)))))
        {
            property.ShouldSerialize = (_, _) => true;
        }
    }

    /// <summary>A dictionary or a set that is read takes the comparer of the property's initializer.</summary>
    private static void KeepComparer(JsonPropertyInfo property)
    {
        var method = Is(property.PropertyType, typeof(Dictionary<,>)) ? nameof(DictionaryLike)
            : Is(property.PropertyType, typeof(HashSet<>)) ? nameof(SetLike)
            : null;
        if (method is not null
            && property is { Get: { } get, Set: { } set, IsExtensionData: false, AttributeProvider: PropertyInfo { CanWrite: true } member }
            && member.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute)))
        {
            var like = Generic<Func<object?, object?, object?>>(method, property.PropertyType);
            property.Set = (owner, read) => set(owner, like(get(owner), read));
        }
    }

    // Keys that the comparer takes for the same come from a collection with another one. They are kept as they are.
    private static object? DictionaryLike<TKey, TValue>(object? initial, object? read)
        where TKey : notnull =>
        initial is Dictionary<TKey, TValue> { Comparer: var comparer } && read is Dictionary<TKey, TValue> items
        && comparer != items.Comparer && items.Keys.Distinct(comparer).Count() == items.Count
            ? new Dictionary<TKey, TValue>(items, comparer)
            : read;

    private static object? SetLike<T>(object? initial, object? read) =>
        initial is HashSet<T> { Comparer: var comparer } && read is HashSet<T> items
        && comparer != items.Comparer && new HashSet<T>(items, comparer) is var like && like.Count == items.Count
            ? like
            : read;

    /// <summary>A stack is written from the top, and read by pushing.</summary>
    private static void Reverse<T>(object read)
    {
        var stack = (Stack<T>)read;
        var items = stack.ToArray();
        stack.Clear();
        Array.ForEach(items, stack.Push);
    }

    internal sealed class SubclassException(string message) : Exception(message);
}
