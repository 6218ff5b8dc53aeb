using System.Collections.Concurrent;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>Records such as <c>CustomerId(Guid Value)</c>, whose values are equal if their JSON texts are.</summary>
internal static class TypedIds
{
    private static readonly Type[] Values = [typeof(string), typeof(Guid), typeof(int), typeof(long)];
    private static readonly ConcurrentDictionary<Type, bool> s_known = new();

    public static bool Include(Type type) => s_known.GetOrAdd(Nullable.GetUnderlyingType(type) ?? type, IsTypedId);

    /// <summary>The text of a number would put 9 after 100.</summary>
    public static bool CanOrder(Type type) => Include(type)
        && TypeFields.All(Nullable.GetUnderlyingType(type) ?? type).Single().FieldType is var value
        && (value == typeof(string) || value == typeof(Guid));

    private static bool IsTypedId(Type type) =>
        TypeFields.All(type).ToList() is [var only] && Values.Contains(only.FieldType)
        && type.GetMethod(nameof(Equals), [type]) is { } equals && TypeFields.IsGenerated(equals)
        && NeedsNoConverter(type, TypeFields.NameOf(only));

    private static bool NeedsNoConverter(Type type, string member) => type.GetProperty(member) is { } property
        && type.GetConstructors().Select(constructor => constructor.GetParameters()).ToList() is var constructors
        && (constructors.Exists(each => each is [var only] && member.Equals(only.Name, StringComparison.OrdinalIgnoreCase))
            || (property.CanWrite && (type.IsValueType || constructors.Exists(each => each is []))));
}
