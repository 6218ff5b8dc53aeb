using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster;

/// <summary>
/// JSON for an application's own types: the defaults for the web, and members that those drop without an error.
/// </summary>
internal static class ApplicationJson
{
    public static readonly JsonSerializerOptions Writing = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        AllowOutOfOrderMetadataProperties = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { type => AddSetters(type, privateToo: true) } },
    };

    /// <summary>Also takes the names of enums. They are written as numbers, which is all that earlier releases read.</summary>
    public static readonly JsonSerializerOptions Reading = new(Writing) { Converters = { new EnumNames() } };

    /// <summary>For what callers send: it must not reach a private setter, such as that of <c>IsApproved</c>.</summary>
    public static readonly JsonSerializerOptions ReadingInput = new(Reading)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { type => AddSetters(type, privateToo: false) } },
    };

    private static readonly Type[] s_collections =
    [
        typeof(List<>), typeof(IList<>), typeof(ICollection<>), typeof(HashSet<>), typeof(ISet<>),
        typeof(Dictionary<,>), typeof(IDictionary<,>),
    ];

    /// <summary>Read only if their elements are not abstract: a failure would cost stored states all other added members.</summary>
    private static readonly Type[] s_rarer =
    [
        typeof(Collection<>), typeof(LinkedList<>), typeof(Queue<>), typeof(ConcurrentDictionary<,>),
    ];

    /// <summary>They are read without their comparer, so their keys need an order of their own.</summary>
    private static readonly Type[] s_sorted = [typeof(SortedSet<>), typeof(SortedDictionary<,>), typeof(SortedList<,>)];

    /// <summary>
    /// Converts with the first options, or else with the plain ones. A type may work only because those ignore a member, such as a list
    /// of an interface. If both fail, the first failure is thrown.
    /// </summary>
    /// <param name="isNew">The data can still be refused, so a value that does not fit its member is a failure.</param>
    public static T Convert<T>(
        Func<JsonSerializerOptions, T> convert, JsonSerializerOptions options, JsonSerializerOptions plain, bool isNew = false)
    {
        try
        {
            return convert(options);
        }
        catch (Exception first) when (IsOfJson(first) && !(isNew && first is JsonException))
        {
            try
            {
                return convert(plain);
            }
            catch (Exception second) when (IsOfJson(second))
            {
                ExceptionDispatchInfo.Throw(first);
                throw;
            }
        }

        static bool IsOfJson(Exception cause) =>
            cause is JsonException or NotSupportedException or InvalidOperationException or ArgumentException or TargetInvocationException;
    }

    private static void AddSetters(JsonTypeInfo type, bool privateToo)
    {
        foreach (var property in type.Properties)
        {
            if (property is { Get: not null, Set: null, AttributeProvider: PropertyInfo member }
                && (privateToo || !member.CanWrite)
                && !member.IsDefined(typeof(JsonIgnoreAttribute))
                && (property.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling) is null)
            {
                property.Set = member.CanWrite ? (owner, value) => member.SetValue(owner, value) : CollectionSetter(member);
            }
        }
    }

    /// <summary>Replaces a get-only collection. Adding to it would repeat the items of its initializer at each read.</summary>
    private static Action<object, object?>? CollectionSetter(PropertyInfo member) =>
        IsCollection(member.PropertyType)
        && member.DeclaringType!.GetField($"<{member.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic) is { } stored
            ? (owner, items) => stored.SetValue(owner, Replacement(stored.GetValue(owner), items))
            : null;

    private static bool IsCollection(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() switch
    {
        var kind when s_collections.Contains(kind) => true,
        _ when Array.Exists(type.GenericTypeArguments, element => element.IsAbstract) => false,
        var kind => s_rarer.Contains(kind) || (s_sorted.Contains(kind) && type.GenericTypeArguments[0].IsAssignableTo(typeof(IComparable))),
    };

    private static object? Replacement(object? present, object? items) =>
        items is not null && present?.GetType() is { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } type
        && type.GetProperty(nameof(HashSet<>.Comparer))?.GetValue(present) is { } comparer
            ? Activator.CreateInstance(type, items, comparer)
            : items ?? present;

    /// <summary>Leaves an enum with a converter of its own alone.</summary>
    private sealed class EnumNames : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute));

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            new JsonStringEnumConverter().CreateConverter(typeToConvert, options);
    }
}
