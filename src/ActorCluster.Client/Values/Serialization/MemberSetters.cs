using System.Collections;
using System.Collections.Specialized;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Lets the reader fill members that have no public setter, and makes it fail for a value that it cannot put anywhere.</summary>
internal static class MemberSetters
{
    public static void Complete(JsonPropertyInfo property, JsonTypeInfo contract)
    {
        if (property is not { Get: not null, AttributeProvider: MemberInfo member }
            || TypeFields.IsIgnored(member) || TypeFields.IsPopulated(property))
        {
            return;
        }

        var storage = TypeFields.StorageOf(member);
        var set = property.Set ?? (member is PropertyInfo { CanWrite: true } writable ? PrivateSetter(writable, storage) : null);
        var isView = set is null && storage is not null && !TypeFields.IsAutomatic(member);
        if (isView && contract.Properties.Any(other => CanSet(other) && storage!.Name == (other.AttributeProvider as FieldInfo)?.Name))
        {
            // This getter is only a view of another member's field.
            return;
        }

        if (storage is not null && TypeFields.IsCollection(storage.FieldType) && TypeFields.IsCollection(property.PropertyType))
        {
            var isDirect = TypeFields.IsAutomatic(member) && !property.IsExtensionData;
            property.Set = set is null ? CollectionSetter(property, storage)
                : isDirect && !storage.FieldType.IsArray ? (owner, items) => set(owner, WithComparerOf(storage.GetValue(owner), items))
                : set;
        }
        else if (property.Set is null && (set ?? FieldSetter(property, member, storage, contract)) is { } added)
        {
            property.Set = added;
        }

        if (isView && property.Set is { } setField)
        {
            property.Set = UnlessShared(setField, property, storage!, contract);
        }
    }

    /// <summary>A setter that runs when all other members are read. A struct has no identity, so its setter runs at once.</summary>
    /// <remarks>With <paramref name="isFirst"/>, it runs before the class's own <c>OnDeserialized</c>.</remarks>
    public static Action<object, object?> AfterReading(JsonTypeInfo contract, Action<object, object?> set, bool isFirst = false)
    {
        if (contract.Type.IsValueType)
        {
            return set;
        }

        ConditionalWeakTable<object, object?> waiting = [];
        Action<object> finish = owner =>
        {
            if (waiting.TryGetValue(owner, out var value) && waiting.Remove(owner))
            {
                set(owner, value);
            }
        };
        contract.OnDeserialized = isFirst ? finish + contract.OnDeserialized : contract.OnDeserialized + finish;
        return waiting.AddOrUpdate;
    }

    public static bool Gives(JsonPropertyInfo property, object owner, object? value) => property.Get!(owner) is var found
        && (Equals(found, value) || JsonElement.DeepEquals(JsonOf(found, property), JsonOf(value, property)));

    public static NotSupportedException NotRestorable(JsonPropertyInfo property) =>
        new($"{property.DeclaringType.Name}.{TypeFields.NameOf(property)} cannot be restored: give it a setter, or [JsonIgnore].");

    private static bool CanSet(JsonPropertyInfo property) =>
        property is { Get: not null, AttributeProvider: FieldInfo { IsInitOnly: false } or PropertyInfo { CanWrite: true } }
            or { Get: not null, Set: not null, AttributeProvider: FieldInfo };

    /// <summary>
    /// <c>Amount => _amount / 100</c> must not overwrite what <c>Cents { get => _amount; set => … }</c> has set. So a field that a settable
    /// property shows too is filled last, and only if the view still lacks its value.
    /// </summary>
    private static Action<object, object?> UnlessShared(
        Action<object, object?> set, JsonPropertyInfo view, FieldInfo storage, JsonTypeInfo contract)
    {
        var rivals = contract.Properties
            .Where(other => CanSet(other) && other.AttributeProvider is PropertyInfo member && TypeFields.StorageOf(member) is null)
            .Select(other => other.Get!).ToList();
        if (rivals.Count == 0)
        {
            return set;
        }

        var setLast = contract.Type.IsValueType ? null : AfterReading(contract, SetIfMissing, isFirst: true);
        return (owner, value) =>
        {
            var isUnset = GetterResults.IsUnset(storage, owner);
            var content = isUnset && storage.FieldType.IsInstanceOfType(value) ? value : storage.GetValue(owner);
            var isShared = rivals.Exists(rival => GetterResults.DependsOn(rival, storage, owner, content));
            (isShared ? setLast : set)?.Invoke(owner, value);
        };

        void SetIfMissing(object owner, object? value)
        {
            if (Gives(view, owner, value))
            {
                return;
            }

            var before = rivals.ConvertAll(rival => GetterResults.Of(rival, owner));
            set(owner, value);
            if (!Gives(view, owner, value)
                || !GetterResults.AreEqual(before, rivals.ConvertAll(rival => GetterResults.Of(rival, owner))))
            {
                throw NotRestorable(view);
            }
        }
    }

    private static JsonElement JsonOf(object? value, JsonPropertyInfo property) =>
        JsonSerializer.SerializeToElement(value, property.PropertyType, property.Options);

    private static Action<object, object?> PrivateSetter(PropertyInfo member, FieldInfo? storage)
    {
        var unset = TypeFields.DefaultOf(member.PropertyType);
        var validates = !TypeFields.IsAutomatic(member);
        return (owner, value) =>
        {
            // A setter may reject the null or the zero that its member has until it is first set.
            if (validates && storage is not null && Equals(value, unset) && Equals(storage.GetValue(owner), unset))
            {
                return;
            }

            try
            {
                member.SetValue(owner, value);
            }
            catch (TargetInvocationException failure) when (failure.InnerException is { } cause)
            {
                throw new JsonException($"{member.DeclaringType!.Name}.{member.Name} refuses its value: {cause.Message}", cause);
            }
        };
    }

    private static Action<object, object?>? FieldSetter(
        JsonPropertyInfo property, MemberInfo member, FieldInfo? storage, JsonTypeInfo contract)
    {
        if (storage is null || !storage.FieldType.IsAssignableFrom(property.PropertyType))
        {
            return null;
        }

        Action<object, object?> set = storage.SetValue;
        return TypeFields.IsAutomatic(member) ? set : set + AfterReading(contract, Confirm, isFirst: true);

        // The getter may do more than return its field, and may use members that are read later.
        void Confirm(object owner, object? value)
        {
            if (!Gives(property, owner, value))
            {
                throw NotRestorable(property);
            }
        }
    }

    /// <summary>Replaces a get-only collection. Adding to it would repeat the items of its initializer at each read.</summary>
    private static Action<object, object?> CollectionSetter(JsonPropertyInfo property, FieldInfo storage) => (owner, items) =>
    {
        if (items is not null && !storage.FieldType.IsInstanceOfType(items))
        {
            items = JsonOf(items, property).Deserialize(storage.FieldType, property.Options);
        }

        // The constructor may have subscribed to an observable collection.
        var present = storage.GetValue(owner);
        if (present is IList list and INotifyCollectionChanged && list is { IsReadOnly: false, Count: 0 })
        {
            foreach (var item in items as IEnumerable ?? Array.Empty<object>())
            {
                list.Add(item);
            }
        }
        else
        {
            storage.SetValue(owner, WithComparerOf(present, items) ?? present);
        }
    };

    /// <summary>A set or a dictionary takes the comparer of the member's initializer, unless that would merge two of its keys.</summary>
    private static object? WithComparerOf(object? initial, object? read)
    {
        if (initial is null or IList || read is not IEnumerable items
            || initial.GetType() is not { Namespace: "System.Collections.Generic" or "System.Collections.Concurrent" } type
            || ComparerOf(initial) is not { } comparer || comparer.Equals(ComparerOf(read)))
        {
            return read;
        }

        try
        {
            var copy = (IEnumerable)Activator.CreateInstance(type, items, comparer)!;
            return copy.Cast<object>().Count() == items.Cast<object>().Count() ? copy : read;
        }
        catch (TargetInvocationException duplicateKey) when (duplicateKey.InnerException is ArgumentException)
        {
            return read;
        }

        static object? ComparerOf(object collection) => collection.GetType().GetProperty("Comparer")?.GetValue(collection);
    }
}
