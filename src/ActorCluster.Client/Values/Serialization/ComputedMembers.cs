using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// A getter such as <c>Total => _cents / 100m</c> shows data that the reader cannot restore. So a computed member must come back with its
/// value in the JSON if a private field of its type has no other owner, or if the reader restores no member at all. Only the class's shape
/// decides that. Any other loss of a private field is refused by <see cref="RoundTrip"/>, before the value is stored.
/// </summary>
internal static class ComputedMembers
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, object?> s_besideHiddenFields = [];

    /// <summary>Whether a member is computed, in a class with hidden fields. Its setter, if it has one, only checks the value.</summary>
    public static bool MayShowHiddenData(JsonPropertyInfo property) => s_besideHiddenFields.TryGetValue(property, out _);

    /// <summary>The contract must have all its other setters.</summary>
    public static void Guard(JsonTypeInfo contract)
    {
        var hidden = TypeFields.Hidden(contract).Where(field => !TypeFields.IsOpen(field)).ToList();
        if (hidden.Count == 0)
        {
            return;
        }

        var unrestored = hidden.FindAll(field => CanChange(field) && !IsAccountedFor(field, hidden, contract));
        var restoresNothing = !contract.Properties.Any(TypeFields.IsRead);
        var computed = contract.Properties.Where(property => HandWritten(property) is not null && !TypeFields.IsRead(property)).ToList();
        foreach (var property in computed)
        {
            s_besideHiddenFields.Add(property, null);
            if (unrestored.Exists(field => restoresNothing || MayShow(property.PropertyType, field)))
            {
                property.Set = MemberSetters.AfterReading(contract, (owner, value) => Require(property, owner, value));
            }
        }
    }

    private static void Require(JsonPropertyInfo property, object owner, object? value)
    {
        if (!MemberSetters.Gives(property, owner, value))
        {
            throw MemberSetters.NotRestorable(property);
        }
    }

    /// <summary>The constructor restores a read-only number or string.</summary>
    private static bool CanChange(FieldInfo field) =>
        !field.IsInitOnly || !(field.FieldType.IsValueType || field.FieldType == typeof(string));

    /// <summary>Flags are left out, because one such as <c>IsOverdue</c> changes by itself.</summary>
    private static bool MayShow(Type computed, FieldInfo field) =>
        computed != typeof(bool) && (Fits(field, computed) || (IsNumber(computed) && IsNumber(field.FieldType)));

    private static bool IsNumber(Type type) =>
        Nullable.GetUnderlyingType(type) is { } inner
            ? IsNumber(inner)
            : !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static PropertyInfo? HandWritten(JsonPropertyInfo property) =>
        property is { Get: not null, AttributeProvider: PropertyInfo member } && !TypeFields.IsIgnored(member)
        && !TypeFields.IsAutomatic(member) ? member : null;

    /// <summary>
    /// A property without a field of its name accounts for one field of its type if it is read, as <c>Name { get => _n; set => … }</c> is,
    /// or if it is ignored.
    /// </summary>
    private static bool IsAccountedFor(FieldInfo field, List<FieldInfo> hidden, JsonTypeInfo contract)
    {
        var read = contract.Properties.Where(TypeFields.IsRead).Select(HandWritten).OfType<PropertyInfo>();
        var ignored = TypeFields.IgnoredGettersBeside(field);
        var owners = read.Concat(ignored).Count(member => TypeFields.StorageOf(member) is null && Fits(field, member.PropertyType));
        return owners >= hidden.Count(other => other.FieldType == field.FieldType)
            || (TypeFields.IsNamedAsHash(field) && !contract.Properties.Any(each => TypeFields.NameOf(each).Contains("Hash")));
    }

    private static bool Fits(FieldInfo field, Type type) =>
        type.IsAssignableFrom(field.FieldType) || (ElementOf(type) is { } element && element == ElementOf(field.FieldType));

    private static Type? ElementOf(Type type) => type == typeof(string) ? null : type.GetInterfaces().Append(type)
        .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IEnumerable<>))?.GenericTypeArguments[0];
}
