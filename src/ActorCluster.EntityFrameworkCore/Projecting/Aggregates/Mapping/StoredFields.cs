using System.ComponentModel.DataAnnotations.Schema;
using System.Reflection;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>The fields that a row must hold, and the kinds of their types.</summary>
internal static class StoredFields
{
    private static readonly Type[] Scalars =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(byte[]),
        typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    public static List<FieldInfo> Of(Type type) => [.. TypeFields.Data(type).Where(IsStored)];

    public static PropertyInfo? PropertyOf(FieldInfo field) =>
        field.DeclaringType!.GetProperties(TypeFields.Declared).FirstOrDefault(each => TypeFields.StorageOf(each)?.Name == field.Name);

    public static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    public static bool IsScalar(Type type) => Plain(type) is var plain && (plain.IsPrimitive || plain.IsEnum || Scalars.Contains(plain));

    /// <summary>The element of an array, a list or one of a list's interfaces; otherwise null.</summary>
    public static Type? ElementOf(Type type) => type switch
    {
        { IsSZArray: true } => type.GetElementType(),
        { GenericTypeArguments: [var element] } when type.IsAssignableFrom(typeof(List<>).MakeGenericType(element)) => element,
        _ => null,
    };

    private static bool IsStored(FieldInfo field)
    {
        var member = PropertyOf(field) ?? (MemberInfo)field;
        var isLock = member == field && field.IsInitOnly && field.FieldType == typeof(object);
        return !isLock && !member.IsDefined(typeof(NotMappedAttribute));
    }
}
