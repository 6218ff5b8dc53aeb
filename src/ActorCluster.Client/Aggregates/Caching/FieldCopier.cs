using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>
/// Makes one deep copy of a state, and runs no constructor or getter of the application. It copies the application's objects field by
/// field, and arrays, lists, dictionaries and sets by their items. The copy shares what is immutable.
/// </summary>
/// <param name="outside">The objects that belong to no state, which the copy shares too.</param>
internal sealed class FieldCopier(IReadOnlySet<object> outside)
{
    private static readonly HashSet<Type> s_sequences = [typeof(List<>), typeof(Queue<>)];

    private static readonly HashSet<Type> s_keyed =
        [typeof(Dictionary<,>), typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(HashSet<>), typeof(SortedSet<>)];

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_fields = new();

    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(object Original, object Copy)> _unfilled = [];

    /// <exception cref="NotSupportedException">It has a part of another kind.</exception>
    public T Copy<T>(T state)
        where T : class
    {
        var copy = NewCopyOf(state); // Even an immutable state gets its stream's version written into it.
        while (_unfilled.TryDequeue(out var next))
        {
            Fill(next.Original, next.Copy);
        }

        return (T)copy;
    }

    private static bool HasSimpleItems(Type type) =>
        (type.IsArray ? [type.GetElementType()!] : type.GenericTypeArguments).All(ImmutableValues.IsSimple);

    private static FieldInfo[] FieldsOf(Type type) => s_fields.GetOrAdd(type, static type =>
    {
        var isTuple = type.IsValueType && type.IsAssignableTo(typeof(ITuple));
        var fields = TypeFields.All(type).ToArray();
        var isForeign = !isTuple && fields.Any(field => TypeFields.IsOfFramework(field.DeclaringType!));
        return isForeign || type.IsAssignableTo(typeof(IDisposable)) ? throw new NotSupportedException($"it holds a {type.Name}") : fields;
    });

    private bool IsShared(object? value) =>
        value is null || ImmutableValues.IsSimple(value.GetType()) || outside.Contains(value) || ImmutableValues.SizeOf(value) is not null;

    private object? CopyOf(object? value) =>
        value is null || IsShared(value) ? value : _copies.GetValueOrDefault(value) ?? NewCopyOf(value);

    private object NewCopyOf(object value)
    {
        var copy = _copies[value] = ShallowCopyOf(value);
        if (value is ValueType)
        {
            Fill(value, copy); // Its owner takes it by value, so it cannot wait.
        }
        else
        {
            _unfilled.Enqueue((value, copy));
        }

        return copy;
    }

    /// <returns>A collection with the same items, or an object with empty fields.</returns>
    private object ShallowCopyOf(object value)
    {
        var type = value.GetType();
        var kind = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (value is Array array)
        {
            return array.Clone();
        }

        if (s_sequences.Contains(kind))
        {
            return Activator.CreateInstance(type, [value])!;
        }

        if (s_keyed.Contains(kind))
        {
            var comparer = type.GetProperty("Comparer")!.GetValue(value);
            RequireShared([comparer], type);
            return Activator.CreateInstance(type, [value, comparer])!;
        }

        _ = FieldsOf(type);
        return RuntimeHelpers.GetUninitializedObject(type);
    }

    private void Fill(object original, object copy)
    {
        var type = original.GetType();
        if (original is not IEnumerable items || !(type.IsArray || TypeFields.IsOfFramework(type)))
        {
            foreach (var field in FieldsOf(type))
            {
                field.SetValue(copy, CopyOf(field.GetValue(original)));
            }
        }
        else if (!HasSimpleItems(type))
        {
            ReplaceItems(items, copy);
        }
    }

    private void ReplaceItems(IEnumerable original, object copy)
    {
        switch (copy)
        {
            case IDictionary map:
                RequireShared(map.Keys.Cast<object>(), copy.GetType());
                foreach (DictionaryEntry entry in (IDictionary)original)
                {
                    map[entry.Key] = CopyOf(entry.Value);
                }

                break;
            case IList list and not Array { Rank: > 1 }:
                for (var i = 0; i < list.Count; i++)
                {
                    list[i] = CopyOf(list[i]);
                }

                break;
            default:
                RequireShared(original.Cast<object?>(), copy.GetType());
                break;
        }
    }

    private void RequireShared(IEnumerable<object?> parts, Type collection)
    {
        if (parts.FirstOrDefault(part => !IsShared(part)) is { } mutable)
        {
            throw new NotSupportedException($"its {collection.Name} depends on a mutable {mutable.GetType().Name}");
        }
    }
}
