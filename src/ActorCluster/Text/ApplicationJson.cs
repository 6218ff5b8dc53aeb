using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster;

/// <summary>JSON options for an application's own types: the web defaults, plus the members that those defaults silently drop.</summary>
internal static class ApplicationJson
{
    public static readonly JsonSerializerOptions Writing = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        AllowOutOfOrderMetadataProperties = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { type => AddSetters(type, includePrivate: true) } },
    };

    /// <summary>Also accepts enum names. Enums are still written as numbers, because earlier releases read only numbers.</summary>
    public static readonly JsonSerializerOptions Reading = new(Writing) { Converters = { new EnumNames() } };

    /// <summary>Reads input from callers, which must not reach a private setter, such as that of <c>IsApproved</c>.</summary>
    public static readonly JsonSerializerOptions ReadingInput = new(Reading)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { type => AddSetters(type, includePrivate: false) } },
    };

    private static readonly Type[] s_collections =
    [
        typeof(List<>), typeof(IList<>), typeof(ICollection<>), typeof(HashSet<>), typeof(ISet<>),
        typeof(Dictionary<,>), typeof(IDictionary<,>),
    ];

    /// <summary>
    /// These collections are read only if their elements are not abstract. A failure would fall back to the plain options, and a stored
    /// state would lose all other members that those options drop.
    /// </summary>
    private static readonly Type[] s_rareCollections =
    [
        typeof(Collection<>), typeof(LinkedList<>), typeof(Queue<>), typeof(ConcurrentDictionary<,>),
    ];

    /// <summary>Sorted collections are read without their comparer, so their keys must implement <see cref="IComparable"/>.</summary>
    private static readonly Type[] s_sortedCollections = [typeof(SortedSet<>), typeof(SortedDictionary<,>), typeof(SortedList<,>)];

    /// <summary>
    /// Converts with <paramref name="options"/>, and falls back to <paramref name="plain"/> if that fails. Some types work only because the
    /// plain options ignore a member, such as a list of an interface. If both attempts fail, the first failure is thrown.
    /// </summary>
    /// <param name="isNew">
    /// Whether the data can still be refused. If so, a value that does not fit its member fails without the fallback.
    /// </param>
    public static T Convert<T>(
        Func<JsonSerializerOptions, T> convert, JsonSerializerOptions options, JsonSerializerOptions plain, bool isNew = false)
    {
        try
        {
            return convert(options);
        }
        catch (Exception first) when (IsJsonFailure(first) && !(isNew && first is JsonException))
        {
            try
            {
                return convert(plain);
            }
            catch (Exception second) when (IsJsonFailure(second))
            {
                ExceptionDispatchInfo.Throw(first);
                throw;
            }
        }

        static bool IsJsonFailure(Exception cause) =>
            cause is JsonException or NotSupportedException or InvalidOperationException or ArgumentException or TargetInvocationException;
    }

    private static void AddSetters(JsonTypeInfo type, bool includePrivate)
    {
        foreach (var property in type.Properties)
        {
            if (property is { Get: not null, Set: null, AttributeProvider: PropertyInfo member }
                && (includePrivate || !member.CanWrite)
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
        var kind => s_rareCollections.Contains(kind)
            || (s_sortedCollections.Contains(kind) && type.GenericTypeArguments[0].IsAssignableTo(typeof(IComparable))),
    };

    private static object? Replacement(object? present, object? items) =>
        items is not null && present?.GetType() is { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } type
        && type.GetProperty(nameof(HashSet<>.Comparer))?.GetValue(present) is { } comparer
            ? Activator.CreateInstance(type, items, comparer)
            : items ?? present;

    /// <summary>Reads enum names, except for enums that have their own converter.</summary>
    private sealed class EnumNames : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(JsonConverterAttribute));

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            new JsonStringEnumConverter().CreateConverter(typeToConvert, options);
    }
}
