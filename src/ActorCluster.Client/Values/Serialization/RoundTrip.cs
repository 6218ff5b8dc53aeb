using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>A part of a value that does not come back.</summary>
/// <param name="Path">From the value to the part, such as <c>.Lines[2].Price</c>.</param>
/// <param name="Reason">What happens to the part.</param>
internal sealed record ValueLoss(string Path, string Reason)
{
    public ValueLoss Under(string step) => this with { Path = step + Path };
}

/// <summary>Reads one value back from its JSON, and finds the first difference.</summary>
/// <param name="values">The serializer that wrote it.</param>
/// <param name="mustBeReadable">
/// False if another type may read the JSON, as with events. A type that fails to read is accepted then if the JSON has all its data.
/// </param>
internal sealed class RoundTrip(ValueSerializer values, bool mustBeReadable)
{
    private static readonly ValueLoss s_changed = new("", "it would come back with another value");
    private static readonly ValueLoss s_hidden = new("", "the JSON does not keep it; add [JsonInclude], [JsonIgnore] or a converter");

    /// <summary>The objects in comparison. Private fields and preserved references can form cycles.</summary>
    private readonly HashSet<object> _compared = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Pair> _equal = [];
    private readonly HashSet<object> _written = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether a lost comparer is a difference.</summary>
    public bool KeepsComparers { get; init; }

    public ValueLoss? Of(object value, JsonTypeInfo contract, Bytes json)
    {
        object? copy;
        try
        {
            copy = JsonSerializer.Deserialize(json.Span, contract);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Constructors and converters throw all kinds, and will do so for the reader too.
            return mustBeReadable ? new("", $"it cannot be read back: {cause.Message}") : OfParts(value, contract);
        }

        return Compare(value, copy, contract.Options);
    }

    public bool HaveEqualFields(object? one, object? other) => Compare(one, other, null) is null;

    /// <summary>Prefers the copy's content, because an ignored getter may change a collection that it shows.</summary>
    private static bool IsIgnored(FieldInfo field, object value, object copy) =>
        GetterResults.IsShownByIgnored(field, copy, field.GetValue(copy))
        || GetterResults.IsShownByIgnored(field, copy, field.GetValue(value));

    /// <summary>Whether a member of the JSON, or an ignored one, shows a field of a value that cannot be read back.</summary>
    private static bool IsShown(FieldInfo field, object value, List<JsonPropertyInfo> members) =>
        members.Exists(each => each.AttributeProvider is MemberInfo member && (TypeFields.Backs(field, member)
            || (!TypeFields.IsAutomatic(member) && GetterResults.Shows(each.Get!, field, value, field.GetValue(value)))))
        || GetterResults.IsShownByIgnored(field, value, field.GetValue(value));

    private static ValueLoss? First(IEnumerable<ValueLoss?> losses) => losses.FirstOrDefault(loss => loss is not null);

    /// <summary>A query or an iterator is not run a second time, because it may give other items.</summary>
    private static List<object?>? ItemsOf(object value) => value switch
    {
        // A default ImmutableArray or ArraySegment throws when it is enumerated.
        ValueType when TypeFields.IsOfFramework(value.GetType()) && value.Equals(TypeFields.DefaultOf(value.GetType())) => [],
        IEnumerable items and not (IEnumerator or IQueryable or string) => [.. items.Cast<object?>()],
        _ => null,
    };

    private static bool IsUnordered(object items) => items is IDictionary || items.GetType().GetInterfaces().Append(items.GetType()).Any(
        each => each.IsGenericType && each.GetGenericTypeDefinition() is var kind
            && (kind == typeof(ISet<>) || kind == typeof(ConcurrentBag<>)));

    /// <summary>The public data that a collection class has beside its items, such as the total of a page.</summary>
    private static IEnumerable<FieldInfo> BesideItems(Type type) => TypeFields.Data(type).Where(field =>
        !TypeFields.IsOfFramework(field.DeclaringType!) && !TypeFields.IsGenerated(field.DeclaringType!)
        && !TypeFields.IsCollection(field.FieldType) && (field.IsPublic || TypeFields.IsGenerated(field)));

    private ValueLoss? Alone(object? part) =>
        part is null or JsonElement or JsonNode or IEnumerator or IQueryable || !_written.Add(part)
            ? null
            : Of(part, values.ContractOf(part.GetType()), values.WriteUnverified(part, part.GetType()));

    private ValueLoss? OfParts(object value, JsonTypeInfo contract)
    {
        var isCollection = ValueConverters.ElementOf(contract) is not null;
        if (contract.Kind == JsonTypeInfoKind.None && !isCollection)
        {
            return null;
        }

        var members = contract.Properties.Where(property => property.Get is not null).ToList();
        var lost = (isCollection ? BesideItems(contract.Type) : TypeFields.Hidden(contract)).FirstOrDefault(field =>
            TypeFields.HoldsData(field, value, copy: null) && !GetterResults.IsUnset(field, value) && !IsShown(field, value, members));
        return lost is not null ? s_hidden.Under($".{TypeFields.NameOf(lost)}")
            : isCollection ? First((ItemsOf(value) ?? []).Select((item, index) => Alone(item)?.Under($"[{index}]")))
            : First(members.Where(member => member.CustomConverter is null)
                .Select(member => Alone(member.Get!(value))?.Under($".{TypeFields.NameOf(member)}")));
    }

    /// <summary>Without <paramref name="options"/> no contract describes the values, and their fields are compared.</summary>
    private ValueLoss? Compare(object? value, object? copy, JsonSerializerOptions? options)
    {
        if (ReferenceEquals(value, copy) || value is JsonElement or JsonNode or JsonDocument)
        {
            return null;
        }

        if (value is null || copy is null)
        {
            return value is not null && _compared.Contains(value) ? null : s_changed;
        }

        var type = value.GetType();
        if (copy is JsonElement or JsonNode)
        {
            return mustBeReadable && !TypeFields.IsOfFramework(type) && !TypeFields.IsGenerated(type) && !type.IsEnum
                ? new("", $"a {type.Name} that is declared as object would come back as a JsonElement")
                : Alone(value);
        }

        if (type.IsPrimitive || type.IsEnum || value is string or decimal)
        {
            return value.Equals(copy) || (options is not null && !TypeFields.IsOfFramework(options.GetConverter(type).GetType())
                && !ValueConverters.Made(options.GetConverter(type))) ? null : s_changed;
        }

        if (_equal.Contains(new(value, copy)) || !_compared.Add(value))
        {
            return null;
        }

        // A proxy or a private class of the framework stands for its base class.
        var isStandIn = type.Assembly.IsDynamic || (TypeFields.IsOfFramework(type) && !type.IsVisible);
        var loss = value is IEnumerable && copy is IEnumerable ? CompareItems(value, copy, options)
            : type != copy.GetType() && !isStandIn ? new("", $"a {type.Name} would come back as a {copy.GetType().Name}")
            : CompareMembers(value, copy, options?.GetTypeInfo(copy.GetType()));
        _compared.Remove(value);
        if (loss is null)
        {
            _equal.Add(new(value, copy));
        }

        return loss;
    }

    private ValueLoss? CompareMembers(object value, object copy, JsonTypeInfo? contract)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object })
        {
            // An application's converter for a framework type, such as one that rounds times, does so on purpose.
            var isOnPurpose = contract is not null && TypeFields.IsOfFramework(contract.Type)
                && (contract.Type.IsGenericType || !TypeFields.IsOfFramework(contract.Converter.GetType()));
            return isOnPurpose || value.Equals(copy) ? null : CompareFields(value, copy, TypeFields.Data(copy.GetType()));
        }

        return First(contract.Properties.Select(each => CompareMember(value, copy, each)?.Under($".{TypeFields.NameOf(each)}")))
            ?? CompareFields(value, copy, TypeFields.Hidden(contract).Where(field => !IsCachedHash(field)));

        bool IsCachedHash(FieldInfo field) => TypeFields.IsNamedAsHash(field) && value.Equals(copy);
    }

    private ValueLoss? CompareMember(object value, object copy, JsonPropertyInfo property)
    {
        if (ComputedMembers.MayShowHiddenData(property))
        {
            // Writing has called this getter on the value. If it has a cache, the copy's must be filled too.
            GetterResults.Of(property.Get!, copy);
            return null;
        }

        if (property.Get is not { } get || (property.CustomConverter is not null && TypeFields.IsOfFramework(property.PropertyType))
            || TypeFields.RoleOf(property) is not { HoldsData: true } role)
        {
            return null;
        }

        var part = get(value);
        if (property.IsExtensionData && part is null or ICollection { Count: 0 })
        {
            return null;
        }

        // A getter may show only some of the items in its field.
        return Compare(part, get(copy), property.CustomConverter is null && TypeFields.IsRead(property) ? property.Options : null)
            ?? (role.Behind is { } field ? Compare(field.GetValue(value), field.GetValue(copy), null) : null);
    }

    private ValueLoss? CompareFields(object value, object copy, IEnumerable<FieldInfo> fields) =>
        fields.FirstOrDefault(field => TypeFields.HoldsData(field, value, copy)
            && Compare(field.GetValue(value), field.GetValue(copy), null) is not null && !IsIgnored(field, value, copy)) is { } lost
            ? s_hidden.Under($".{TypeFields.NameOf(lost)}")
            : null;

    private ValueLoss? CompareItems(object value, object copy, JsonSerializerOptions? options)
    {
        if (value is byte[] bytes && copy is byte[] others)
        {
            return bytes.AsSpan().SequenceEqual(others) ? null : s_changed;
        }

        if (ItemsOf(value) is not { } items || ItemsOf(copy) is not { } copies)
        {
            return null;
        }

        if (items.Count != copies.Count)
        {
            return new("", $"its {items.Count} items would come back as {copies.Count}");
        }

        if ((mustBeReadable || KeepsComparers) && CollectionComparers.IsLost(value, copy))
        {
            return new("", "its comparer would be lost; let the type set it, as in Tags { get; init; } = new(Tags, comparer)");
        }

        var loss = Pairwise(items, copies);
        if (loss is not null && (IsUnordered(value) || IsUnordered(copy)))
        {
            loss = Pairwise(Sorted(items), Sorted(copies));
        }

        return loss ?? (value.GetType() == copy.GetType() ? CompareFields(value, copy, BesideItems(value.GetType())) : null);

        ValueLoss? Pairwise(List<object?> left, List<object?> right) => First(left.Select((item, index) =>
            (EntryOf(item) is { } entry && EntryOf(right[index]) is { } other
                ? Compare(entry.Key, other.Key, options) ?? Compare(entry.Value, other.Value, options)
                : Compare(item, right[index], options))?.Under($"[{index}]")));

        List<object?> Sorted(List<object?> all) =>
            [.. all.OrderBy(item => $"{values.WriteUnverified(EntryOf(item)?.Key ?? item, typeof(object))}", StringComparer.Ordinal)];
    }

    /// <summary>A source-generated resolver has no contract for the pairs of a dictionary.</summary>
    private static DictionaryEntry? EntryOf(object? item) =>
        item?.GetType() is { IsGenericType: true } type && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>)
            ? new DictionaryEntry(type.GetProperty("Key")!.GetValue(item)!, type.GetProperty("Value")!.GetValue(item))
            : item as DictionaryEntry?;

    /// <summary>An object that occurs in two places has two copies, and only one of them may be right.</summary>
    private readonly record struct Pair(object Value, object Copy)
    {
        public bool Equals(Pair other) => ReferenceEquals(Value, other.Value) && ReferenceEquals(Copy, other.Copy);

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(Copy);
    }
}
