using System.Reflection;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Turns a column into a primitive collection. EF Core 10 changes the property, and EF Core 11 must create it anew.</summary>
internal static class ListColumns
{
    /// <summary>A public method of EF Core 11; null in 10.</summary>
    private static readonly MethodInfo? AddPrimitiveCollection = typeof(IMutableTypeBase)
        .GetMethod(nameof(AddPrimitiveCollection), [typeof(string), typeof(Type), typeof(MemberInfo), typeof(Type)]);

    public static void Make(IMutableProperty column, Type element)
    {
        if (AddPrimitiveCollection is null)
        {
            column.SetElementType(element);
            return;
        }

        var owner = column.DeclaringType;
        var annotations = column.GetAnnotations().ToList();
        var isNullable = ((IConventionProperty)column).GetIsNullableConfigurationSource() is null ? default(bool?) : column.IsNullable;
        object?[] arguments = [column.Name, column.ClrType, (MemberInfo?)column.PropertyInfo ?? column.FieldInfo, element];
        owner.RemoveProperty(column);
        var list = (IMutableProperty)AddPrimitiveCollection.Invoke(owner, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
        list.FieldInfo = column.FieldInfo;
        list.IsNullable = isNullable ?? list.IsNullable;
        annotations.ForEach(annotation => list.SetAnnotation(annotation.Name, annotation.Value));
    }
}
