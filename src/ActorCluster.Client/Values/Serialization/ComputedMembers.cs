using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>
/// A getter such as <c>Total => _cents / 100m</c> shows data that the reader cannot restore. So in a class with a private field that no
/// member accounts for, each computed member must come back with its value in the JSON. In other classes, the reader skips them.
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

        var unrestored = hidden.FindAll(field => !IsAccountedFor(field, hidden, contract));
        var computed = contract.Properties.Where(property => HandWritten(property) is not null && !TypeFields.IsRead(property)).ToList();
        foreach (var property in computed)
        {
            s_besideHiddenFields.Add(property, null);

            // The check has to read the stored value, which fails for an abstract type.
            var isAbstract = (ElementOf(property.PropertyType) ?? property.PropertyType).IsAbstract;
            if (unrestored.Exists(field => !isAbstract || Fits(field, property.PropertyType)))
            {
                property.Set = MemberSetters.AfterReading(contract, (owner, value) => Check(property, owner, value));
            }
        }

        void Check(JsonPropertyInfo property, object owner, object? value)
        {
            if (StillGives(property, owner, value))
            {
                return;
            }

            // A member such as IsOverdue changes by itself. That is no loss if it shows none of the fields.
            var scalars = unrestored.FindAll(ScalarFields.Includes);
            if (ScalarFields.Affect(property.Get!, scalars, owner) || unrestored.Except(scalars).Any(one => MayShow(one, property, owner)))
            {
                throw MemberSetters.NotRestorable(property);
            }
        }

        // In doubt, a getter shows every field but the cache of another getter.
        bool MayShow(FieldInfo field, JsonPropertyInfo property, object owner) => field.GetValue(owner) switch
        {
            IEnumerable items and not string => GetterResults.Shows(property.Get!, field, owner, items),
            { } part and not (string or ValueType) when field.IsInitOnly => GetterResults.Shows(property.Get!, field, owner, part),
            _ => GetterResults.Fills(property.Get!, field, owner)
                || !(computed.Exists(other => GetterResults.Fills(other.Get!, field, owner))
                    || TypeFields.IgnoredGettersBeside(field).Any(other => GetterResults.Fills(other.GetValue, field, owner))),
        };
    }

    private static bool StillGives(JsonPropertyInfo property, object owner, object? value)
    {
        try
        {
            return MemberSetters.Gives(property, owner, value);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The getter may need a member that older JSON lacks. That fails the read only if it shows a private field.
            return false;
        }
    }

    private static PropertyInfo? HandWritten(JsonPropertyInfo property) =>
        property is { Get: not null, AttributeProvider: PropertyInfo member } && !TypeFields.IsIgnored(member)
        && !TypeFields.IsAutomatic(member) ? member : null;

    /// <summary>
    /// A property without a field of its name accounts for one field of its type if it is read, as <c>Name { get => _n; set => … }</c> is,
    /// or if it is an ignored collection.
    /// </summary>
    private static bool IsAccountedFor(FieldInfo field, List<FieldInfo> hidden, JsonTypeInfo contract)
    {
        var read = contract.Properties.Where(TypeFields.IsRead).Select(HandWritten).OfType<PropertyInfo>();
        var ignored = TypeFields.IgnoredGettersBeside(field).Where(member => TypeFields.IsCollection(member.PropertyType));
        var owners = read.Concat(ignored).Count(member => TypeFields.StorageOf(member) is null && Fits(field, member.PropertyType));
        return owners >= hidden.Count(other => other.FieldType == field.FieldType)
            || (TypeFields.IsNamedAsHash(field) && !contract.Properties.Any(each => TypeFields.NameOf(each).Contains("Hash")));
    }

    private static bool Fits(FieldInfo field, Type type) =>
        type.IsAssignableFrom(field.FieldType) || (ElementOf(type) is { } element && element == ElementOf(field.FieldType));

    private static Type? ElementOf(Type type) => type == typeof(string) ? null : type.GetInterfaces().Append(type)
        .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IEnumerable<>))?.GenericTypeArguments[0];
}
