using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// For a reader that has no contract, tells a renamed member from an added or removed one. The JSON then lacks a member of the class, and
/// has a value that the class lacks.
/// <code>
/// {"amount": 5}               as (decimal Amount, string? Note)          added
/// {"amount": 5, "by": "ann"}  as (decimal Amount)                        removed
/// {"amount": 5}               as (decimal Value)                         renamed
/// {"amount": 5, "by": "ann"}  as (decimal Amount, int Fee)               removed and added: "ann" is no fee
/// {"amount": 5, "by": "ann"}  as (decimal Amount, string? Note = null)   removed and added: the class gives a default
/// </code>
/// </summary>
internal static class RenamedMembers
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, Dictionary<string, JsonPropertyInfo>> s_members = [];

    /// <summary>The event classes in the accepted contracts of this process's services. They need no guess.</summary>
    public static ConcurrentDictionary<Type, bool> InContracts { get; } = [];

    /// <summary>The first member that would get its default although the JSON seems to have its value; null if there is none.</summary>
    public static ValueLoss? Find(JsonElement json, JsonTypeInfo contract)
    {
        if (Nullable.GetUnderlyingType(contract.Type) is { } underlying)
        {
            return Find(json, underlying, contract.Options);
        }

        if (contract.Kind == JsonTypeInfoKind.Object)
        {
            return json.ValueKind == JsonValueKind.Object ? InObject(json, Derived(json, contract)) : null;
        }

        var items = json.ValueKind switch
        {
            JsonValueKind.Array => json.EnumerateArray(),
            JsonValueKind.Object => json.EnumerateObject().Select(entry => entry.Value),
            _ => [],
        };
        return ValueConverters.ElementOf(contract) is { } element
            ? items.Select((item, index) => Find(item, element, contract.Options)?.Under($"[{index}]")).OfType<ValueLoss>().FirstOrDefault()
            : null;
    }

    private static ValueLoss? Find(JsonElement json, Type type, JsonSerializerOptions options) =>
        json.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? Find(json, options.GetTypeInfo(type)) : null;

    private static JsonTypeInfo Derived(JsonElement json, JsonTypeInfo contract) =>
        contract.PolymorphismOptions is { } family && json.TryGetProperty(family.TypeDiscriminatorPropertyName, out var name)
        && family.DerivedTypes.FirstOrDefault(each => $"{each.TypeDiscriminator}" == $"{name}").DerivedType is { } derived
            ? contract.Options.GetTypeInfo(derived)
            : contract;

    private static ValueLoss? InObject(JsonElement json, JsonTypeInfo contract)
    {
        var members = s_members.GetValue(contract, MembersOf);
        List<JsonProperty>? unread = null;
        foreach (var stored in json.EnumerateObject())
        {
            if (!members.TryGetValue(stored.Name, out var member) || !TypeFields.IsRead(member))
            {
                (unread ??= []).Add(stored);
            }
            else if (member.CustomConverter is null && Find(stored.Value, member.PropertyType, contract.Options) is { } inner)
            {
                return inner.Under($".{TypeFields.NameOf(member)}");
            }
        }

        return unread is null || contract.Properties.Any(member => member.IsExtensionData) ? null : Missing(json, contract, unread);
    }

    private static ValueLoss? Missing(JsonElement json, JsonTypeInfo contract, List<JsonProperty> unread)
    {
        var members = s_members.GetValue(contract, MembersOf);
        var present = json.EnumerateObject().Select(stored => members.GetValueOrDefault(stored.Name)).ToHashSet();
        var stateful = contract.Properties.Where(member => member.Get is not null && TypeFields.IsRead(member));
        foreach (var member in stateful.Where(member => !present.Contains(member)))
        {
            var index = HasOwnDefault(member, contract) ? -1 : unread.FindIndex(stored => MayBeValueOf(member, stored));
            if (index >= 0)
            {
                var old = unread[index].Name;
                return new($".{TypeFields.NameOf(member)}", $"is missing, and no member takes \"{old}\". If it was renamed, add "
                    + $"[JsonPropertyName(\"{old}\")] or an [Upcast]. If it is new, give it a default other than 0");
            }
        }

        return null;

        bool MayBeValueOf(JsonPropertyInfo member, JsonProperty stored)
        {
            if (stored.Value.ValueKind == JsonValueKind.Null || IsMetadata(stored.Name, contract.Type))
            {
                return false;
            }

            // Computed members are written too. One counts only if it is the member's former name, as in Amount => Value.
            if (members.GetValueOrDefault(stored.Name) is { Get: not null } computed)
            {
                return Forwards(computed, member, stored.Value, json, contract);
            }

            var isOptional = member.IsGetNullable || member.AssociatedParameter is { HasDefaultValue: true };
            return isOptional ? Fits(stored.Value, member) : !IsOtherSortOfValue(stored.Value, member.PropertyType);
        }
    }

    /// <summary>A renamed member may also have changed its type, but not from a word to a number, or to or from a Boolean.</summary>
    private static bool IsOtherSortOfValue(JsonElement value, Type type)
    {
        var code = type.IsEnum ? TypeCode.Object : Type.GetTypeCode(type);
        var isNumber = code is >= TypeCode.SByte and <= TypeCode.Decimal;
        return value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => isNumber || code is TypeCode.String or TypeCode.DateTime,
            JsonValueKind.Number => code == TypeCode.Boolean,
            JsonValueKind.String => code == TypeCode.Boolean
                ? !bool.TryParse(value.GetString(), out _)
                : isNumber && !double.TryParse(value.GetString(), CultureInfo.InvariantCulture, out _),
            _ => false,
        };
    }

    /// <summary>Whether a getter equals the missing member, both with that member's default and with the getter's stored value.</summary>
    private static bool Forwards(
        JsonPropertyInfo computed, JsonPropertyInfo member, JsonElement stored, JsonElement json, JsonTypeInfo contract)
    {
        if (!computed.PropertyType.IsAssignableFrom(member.PropertyType) || !AreEqualIn(() => json.Deserialize(contract), out var unset))
        {
            return false;
        }

        var renamed = JsonObject.Create(json)!;
        renamed[member.Name] = JsonNode.Parse(stored.GetRawText());
        return AreEqualIn(() => renamed.Deserialize(contract), out var value) && !GetterResults.AreEqual(value, unset);

        bool AreEqualIn(Func<object?> read, out object? found)
        {
            var results = GetterResults.Of(_ => read() is { } owner ? (computed.Get!(owner), member.Get!(owner)) : null, json);
            found = (results as ITuple)?[1];
            return results is ITuple both && Equals(both[0], found);
        }
    }

    private static Dictionary<string, JsonPropertyInfo> MembersOf(JsonTypeInfo contract)
    {
        var comparer = contract.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        return contract.Properties.DistinctBy(member => member.Name, comparer).ToDictionary(member => member.Name, comparer);
    }

    private static bool IsMetadata(string name, Type? type) => type is not null
        && (name is "$type" or "$id" or "$ref" || IsMetadata(name, type.BaseType) || type.GetInterfaces().Append(type)
            .Any(each => each.GetCustomAttribute<JsonPolymorphicAttribute>(inherit: false)?.TypeDiscriminatorPropertyName == name));

    /// <summary>Whether the class says what the member's absence means. A zero, an empty string or an empty list says nothing.</summary>
    private static bool HasOwnDefault(JsonPropertyInfo member, JsonTypeInfo contract)
    {
        if (member is { IsGetNullable: true, ShouldSerialize: not null }
            or { IsGetNullable: true, AssociatedParameter: { HasDefaultValue: true, DefaultValue: null } })
        {
            return true;
        }

        var value = member.AssociatedParameter is { IsMemberInitializer: false } parameter
            ? (parameter.HasDefaultValue ? parameter.DefaultValue : null)
            : contract.CreateObject?.Invoke() is { } blank ? member.Get!(blank) : null;
        return value switch
        {
            null or "" => false,
            string => true,
            _ => value.GetType().IsValueType && value is not (Guid or DateTime or DateTimeOffset or IEnumerable)
                && !value.Equals(TypeFields.DefaultOf(value.GetType())),
        };
    }

    private static bool Fits(JsonElement value, JsonPropertyInfo member)
    {
        try
        {
            value.Deserialize(member.Options.GetTypeInfo(member.PropertyType));
            return true;
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException)
        {
            return false;
        }
    }
}
