using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Ids;

/// <summary>A type such as <c>OrderId(Guid Value)</c>: one string, <c>Guid</c> or number, with a public constructor and property.</summary>
internal sealed record WrappedId(Type Type, FieldInfo Field, PropertyInfo Value)
{
    private static readonly Type[] s_values = [typeof(string), typeof(Guid), typeof(int), typeof(long)];

    /// <summary>Null for any other type.</summary>
    public static WrappedId? Of(Type type)
    {
        var plain = Nullable.GetUnderlyingType(type) ?? type;
        if (plain.IsAbstract || TypeFields.IsOfFramework(plain) || TypeFields.All(plain).ToList() is not [var field])
        {
            return null;
        }

        var value = Array.Find(plain.GetProperties(), each => each.PropertyType == field.FieldType && TypeFields.Backs(field, each));
        return s_values.Contains(field.FieldType) && value is { GetMethod.IsPublic: true }
            && plain.GetConstructor([field.FieldType]) is not null
                ? new(plain, field, value)
                : null;
    }

    /// <summary>Runs no constructor: one such as <c>Price(long euros)</c> would convert the stored cents a second time.</summary>
    public object Wrap(object? stored)
    {
        var id = RuntimeHelpers.GetUninitializedObject(Type);
        Field.SetValue(id, stored);
        return id;
    }
}
