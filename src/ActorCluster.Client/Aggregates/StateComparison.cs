using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates;

/// <summary>
/// Proves that code cannot tell a state from its copy: every field, class and alias is the same. Unlike <see cref="RoundTrip"/> it makes no
/// exception for ignored members or services, and trusts no <c>Equals</c>.
/// </summary>
/// <remarks>
/// An object that two independently made states have in common, such as <c>Status.Blocked</c>, belongs to neither. A copy must then hold
/// that very object. So call <see cref="OfTwins"/> for two folds and for two copies, and then <see cref="OfCopy"/>.
/// </remarks>
internal sealed class StateComparison
{
    private const string Changed = "it would come back with another value";

    private static readonly string[] s_comparers = ["Comparer", "KeyComparer", "ValueComparer"];

    private readonly HashSet<object> _outside = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, Pair> _byLeft = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, Pair> _byRight = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<Pair> _waiting = [];
    private bool _isOfCopy;

    /// <summary>The objects that the compared states have had in common.</summary>
    public IReadOnlyCollection<object> Outside => _outside;

    /// <summary>The first difference between two states that were made in the same way; null if there is none.</summary>
    public ValueLoss? OfTwins(object one, object other) => Run(one, other, isOfCopy: false) is { } loss
        ? loss with { Reason = "it differs between two loads, or a getter changes it" }
        : null;

    /// <summary>The first way in which a copy could behave differently from its state; null if there is none.</summary>
    public ValueLoss? OfCopy(object state, object copy) => Run(state, copy, isOfCopy: true);

    /// <summary>Its items and comparers decide all that it does. Its fields, such as the capacity, may differ.</summary>
    private static bool IsStandardCollection(Type type) =>
        type is { IsClass: true, IsPublic: true, Namespace: "System.Collections.Generic" or "System.Collections.Immutable" }
        && type.IsAssignableTo(typeof(IEnumerable));

    /// <summary>.NET shares these among all their users.</summary>
    private static bool IsEmptyForGood(object value) => value is Array { Length: 0 }
        || (value.GetType().Namespace == "System.Collections.Immutable" && IsStandardCollection(value.GetType())
            && !((IEnumerable)value).Cast<object>().Any());

    private static bool? AreEqualLeaves(object left, object right) => left switch
    {
        double number => BitConverter.DoubleToInt64Bits(number) == BitConverter.DoubleToInt64Bits((double)right),
        float number => BitConverter.SingleToInt32Bits(number) == BitConverter.SingleToInt32Bits((float)right),
        JsonElement json => TextOf(json) == TextOf((JsonElement)right),
        Pointer => false,
        _ => left is string or Enum || left.GetType().IsPrimitive ? left.Equals(right) : null,
    };

    private static string? TextOf(JsonElement json) => json.ValueKind == JsonValueKind.Undefined ? null : json.GetRawText();

    /// <summary>
    /// A hash table puts its next item into the gap of a removed one, while a copy without gaps puts it last. After removing a from
    /// [a, b] and adding c, the table enumerates c, b and its copy b, c. A single gap at the end is harmless.
    /// </summary>
    private static bool HasGaps(object collection, Type type)
    {
        var kind = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (kind != typeof(Dictionary<,>) && kind != typeof(HashSet<>))
        {
            return false;
        }

        var gaps = Number("_freeCount");
        return !(gaps == 0 || (gaps == 1 && Number("_freeList") == Number("_count") - 1));

#pragma warning disable RS0030 // No public member shows the gaps. On an unknown runtime, the snapshot is left out with this warning.
        int Number(string field) => type.GetField(field, TypeFields.Declared)?.GetValue(collection) as int?
            ?? throw new NotSupportedException($"a {type.Name} cannot be compared on .NET {Environment.Version}; use a sorted collection");
#pragma warning restore RS0030
    }

    /// <summary>A collection no longer finds a key that was changed after it was added, but its copy would.</summary>
    private static bool HasChangedKey(object collection, Type type)
    {
        if (type.GenericTypeArguments is not [var key, ..] || key.IsPrimitive || key == typeof(string))
        {
            return false;
        }

        if (collection is IDictionary map)
        {
            return map.Keys.Cast<object>().Any(each => !map.Contains(each));
        }

        var contains = type.IsAssignableTo(typeof(ISet<>).MakeGenericType(key)) ? type.GetMethod("Contains", [key]) : null;
        return contains is not null && ((IEnumerable)collection).Cast<object>().Any(each => contains.Invoke(collection, [each]) is false);
    }

    private ValueLoss? Run(object left, object right, bool isOfCopy)
    {
        _isOfCopy = isOfCopy;
        _byLeft.Clear();
        _byRight.Clear();
        _waiting.Clear();
        _waiting.Enqueue(new(left, right, Owner: null, Step: ""));
        while (_waiting.TryDequeue(out var pair))
        {
            if (Compare(pair) is { } reason)
            {
                return new(pair.Path(), reason);
            }
        }

        return null;
    }

    private string? Compare(Pair pair)
    {
        if (pair is not { Left: { } left, Right: { } right })
        {
            return pair.Left == pair.Right ? null : Changed;
        }

        var type = left.GetType();
        if (type != right.GetType())
        {
            return $"a {type.Name} would come back as a {right.GetType().Name}";
        }

        if (AreEqualLeaves(left, right) is { } areEqual)
        {
            return areEqual ? null : Changed;
        }

        if (type.IsValueType || IsEmptyForGood(left))
        {
            return CompareContents(pair, left, right);
        }

        if (ReferenceEquals(left, right))
        {
            _outside.Add(left);
            return null;
        }

        if (_isOfCopy && (_outside.Contains(left) || _outside.Contains(right)))
        {
            return $"this {type.Name} is shared with code outside the aggregate, and its copy would be another object";
        }

        if ((_byLeft.GetValueOrDefault(left) ?? _byRight.GetValueOrDefault(right)) is { } first)
        {
            return first.Left == left && first.Right == right ? null : $"it would not stay the same object as ${first.Path()}";
        }

        _byLeft[left] = pair;
        _byRight[right] = pair;
        return CompareContents(pair, left, right);
    }

    private string? CompareContents(Pair pair, object left, object right)
    {
        switch (left)
        {
            case byte[] bytes:
                return bytes.AsSpan().SequenceEqual((byte[])right) ? null : Changed;
            case Array:
                return CompareItems(pair, left, right);
            case Uri uri:
                // A Uri parses itself lazily.
                return right is Uri other && uri.OriginalString == other.OriginalString && uri == other ? null : Changed;
        }

        for (var type = left.GetType(); type is not null; type = type.BaseType)
        {
            if (IsStandardCollection(type))
            {
                return CompareCollections(pair, left, right, type);
            }

            var fields = type.GetFields(TypeFields.Declared);
            if (type.IsValueType && fields.Length == 1
                && (type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute))))
            {
                return "the items of an inline array cannot be compared";
            }

            foreach (var field in fields)
            {
                var step = TypeFields.IsOfFramework(type) && !field.IsPublic ? "" : $".{TypeFields.NameOf(field)}";
                _waiting.Enqueue(new(field.GetValue(left), field.GetValue(right), pair, step));
            }
        }

        return null;
    }

    private string? CompareCollections(Pair pair, object left, object right, Type type)
    {
        if (_isOfCopy && (HasGaps(left, type) || HasGaps(right, type)))
        {
            return "after a removal, its copy would put later items in another order; use a sorted or immutable collection";
        }

        if (_isOfCopy && HasChangedKey(left, type))
        {
            return "one of its keys was changed after it was added";
        }

        foreach (var comparer in s_comparers.Select(name => type.GetProperty(name)).OfType<PropertyInfo>())
        {
            _waiting.Enqueue(new(comparer.GetValue(left), comparer.GetValue(right), pair, $".{comparer.Name}"));
        }

        return CompareItems(pair, left, right);
    }

    private string? CompareItems(Pair pair, object left, object right)
    {
        var items = ((IEnumerable)left).Cast<object?>().ToList();
        var others = ((IEnumerable)right).Cast<object?>().ToList();
        if (items.Count != others.Count)
        {
            return $"its {items.Count} items would come back as {others.Count}";
        }

        for (var i = 0; i < items.Count; i++)
        {
            _waiting.Enqueue(new(items[i], others[i], pair, $"[{i}]"));
        }

        return null;
    }

    /// <summary>The values at one place in the two states.</summary>
    private sealed record Pair(object? Left, object? Right, Pair? Owner, string Step)
    {
        public string Path()
        {
            Stack<string> steps = [];
            for (var pair = this; pair is not null; pair = pair.Owner)
            {
                steps.Push(pair.Step);
            }

            return string.Concat(steps);
        }
    }
}
