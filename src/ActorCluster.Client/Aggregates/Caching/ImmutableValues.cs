using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>
/// Recognizes deeply immutable objects: every field of a class is read-only, and holds a simple value, an immutable collection or another
/// such object. A field can hold a subclass of its type, so the object is examined too.
/// </summary>
internal static class ImmutableValues
{
    private const int ObjectBytes = 24;
    private const int FieldBytes = 16;
    private const int ItemBytes = 48;

    private static readonly HashSet<Type> s_simpleTypes =
    [
        typeof(string), typeof(decimal), typeof(Half), typeof(Int128), typeof(UInt128), typeof(BigInteger), typeof(Guid), typeof(DateTime),
        typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan), typeof(Uri), typeof(Version),
    ];

    private static readonly HashSet<Type> s_collections =
    [
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableQueue<>), typeof(ImmutableStack<>), typeof(ImmutableHashSet<>),
        typeof(ImmutableSortedSet<>), typeof(ImmutableDictionary<,>), typeof(ImmutableSortedDictionary<,>), typeof(FrozenSet<>),
        typeof(FrozenDictionary<,>),
    ];

    private static readonly ConcurrentDictionary<Type, Shape?> s_shapes = new();

    public static bool IsSimple(Type type) => type.IsPrimitive || type.IsEnum || s_simpleTypes.Contains(type);

    /// <returns>An estimate of the object's memory; null if a part of it could be changed.</returns>
    public static long? SizeOf(object root)
    {
        var bytes = 0L;
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Stack<object?> waiting = new([root]);
        while (waiting.TryPop(out var value))
        {
            if (value is null or string)
            {
                bytes += value is string text ? ObjectBytes + (sizeof(char) * text.Length) : 0;
                continue;
            }

            if (s_shapes.GetOrAdd(value.GetType(), ShapeOf) is not { } shape)
            {
                return null;
            }

            if (shape.HasParts && !seen.Add(value))
            {
                continue;
            }

            bytes += shape.Bytes;
            foreach (var part in shape.PartsOf(value))
            {
                bytes += shape.IsCollection ? ItemBytes : 0;
                waiting.Push(part);
            }
        }

        return bytes;
    }

    /// <returns>Null if no object of this very class is immutable.</returns>
    private static Shape? ShapeOf(Type type)
    {
        if (!MayBeImmutable(type, []))
        {
            return null;
        }

        if (IsSimple(type) || IsCollection(type))
        {
            return new(ObjectBytes, Fields: [], IsCollection(type));
        }

        var fields = TypeFields.All(type).ToList();
        var open = fields.Where(field => !field.FieldType.IsValueType || !IsSimple(field.FieldType));
        return new(ObjectBytes + (FieldBytes * fields.Count), [.. open], IsCollection: false);
    }

    private static bool MayBeImmutable(Type type, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (IsSimple(type) || type.IsInterface || !seen.Add(type))
        {
            return true;
        }

        if (IsCollection(type))
        {
            return Lineage(type).First(IsCollectionItself).GenericTypeArguments.All(item => MayBeImmutable(item, seen));
        }

        var isTuple = type.IsValueType && type.IsAssignableTo(typeof(ITuple));
        if (type.IsArray || type.IsPointer || type.IsFunctionPointer || type.IsDefined(typeof(InlineArrayAttribute))
            || (!isTuple && Lineage(type).Any(TypeFields.IsOfFramework)))
        {
            return false;
        }

        // A struct in a read-only field cannot be changed. In a box, it can change itself through one of the application's interfaces.
        var isOnlyCopied = type.IsValueType && type.GetInterfaces().All(TypeFields.IsOfFramework) && !TypeFields.IsCollection(type);
        return TypeFields.All(type).All(field => (field.IsInitOnly || isOnlyCopied) && MayBeImmutable(field.FieldType, seen));
    }

    private static bool IsCollection(Type type) => Lineage(type).Any(IsCollectionItself);

    private static bool IsCollectionItself(Type type) => type.IsGenericType && s_collections.Contains(type.GetGenericTypeDefinition());

    private static IEnumerable<Type> Lineage(Type? type)
    {
        for (; type is not null && type != typeof(object) && type != typeof(ValueType); type = type.BaseType)
        {
            yield return type;
        }
    }

    /// <param name="Bytes">The size without the parts.</param>
    /// <param name="Fields">The fields whose types do not tell their contents.</param>
    /// <param name="IsCollection">Whether the parts are items instead.</param>
    private sealed record Shape(int Bytes, FieldInfo[] Fields, bool IsCollection)
    {
        public bool HasParts => IsCollection || Fields.Length > 0;

        public IEnumerable PartsOf(object value)
        {
            if (!IsCollection)
            {
                return Array.ConvertAll(Fields, field => field.GetValue(value));
            }

            if (value is IDictionary map)
            {
                return map.Keys.Cast<object>().Concat(map.Values.Cast<object>());
            }

            // A default ImmutableArray cannot be enumerated.
            return value.Equals(TypeFields.DefaultOf(value.GetType())) ? Array.Empty<object>() : (IEnumerable)value;
        }
    }
}
