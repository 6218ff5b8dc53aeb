using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>Estimates the memory of a state that the application has declared immutable, for the limit of the cache.</summary>
/// <remarks>It follows the fields of the application's types and the items of collections. It runs no lazy sequence.</remarks>
internal static class ObjectSizes
{
    private const int ObjectBytes = 24;
    private const int FieldBytes = 16;

    private static readonly ConcurrentDictionary<Type, Shape> s_shapes = new();

    public static long Estimate(object root)
    {
        var bytes = 0L;
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Stack<object?> waiting = new([root]);
        while (waiting.TryPop(out var value))
        {
            if (value is string text)
            {
                bytes += ObjectBytes + (sizeof(char) * text.Length);
            }
            else if (value is Array array && array.GetType().GetElementType()!.IsPrimitive)
            {
                bytes += ObjectBytes + Buffer.ByteLength(array);
            }
            else if (value is not null && seen.Add(value))
            {
                bytes += Visit(value, waiting);
            }
        }

        return bytes;
    }

    /// <returns>The size without the parts, which it adds to <paramref name="waiting"/>.</returns>
    private static long Visit(object value, Stack<object?> waiting)
    {
        var shape = s_shapes.GetOrAdd(value.GetType(), ShapeOf);
        var before = waiting.Count;
        foreach (var field in shape.Parts)
        {
            waiting.Push(field.GetValue(value));
        }

        if (value is IDictionary map)
        {
            PushAll(map.Keys);
            PushAll(map.Values);
        }
        else if (shape.HasItems && !value.Equals(TypeFields.DefaultOf(value.GetType())))
        {
            PushAll((IEnumerable)value); // A default ImmutableArray cannot be enumerated.
        }

        return shape.Bytes + (FieldBytes * (waiting.Count - before));

        void PushAll(IEnumerable items)
        {
            foreach (var item in items)
            {
                waiting.Push(item);
            }
        }
    }

    private static Shape ShapeOf(Type type)
    {
        if (TypeFields.IsOfFramework(type) || type.IsArray)
        {
            var hasItems = type.IsAssignableTo(typeof(ICollection))
                || type.GetInterfaces().Any(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IReadOnlyCollection<>));
            return new(ObjectBytes, Parts: [], hasItems);
        }

        var fields = TypeFields.All(type).ToList();
        var parts = fields.FindAll(field => field.FieldType is { IsPrimitive: false, IsEnum: false } && field.FieldType != typeof(decimal));
        return new(ObjectBytes + (FieldBytes * (fields.Count - parts.Count)), [.. parts], HasItems: false);
    }

    private sealed record Shape(int Bytes, FieldInfo[] Parts, bool HasItems);
}
