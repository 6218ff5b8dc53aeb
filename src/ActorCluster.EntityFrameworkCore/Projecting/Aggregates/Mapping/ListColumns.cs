using System.Reflection;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Turns a column into a primitive collection, for which EF Core must create the property anew.</summary>
internal static class ListColumns
{
    public static void Make(IMutableProperty column, Type element)
    {
        var owner = column.DeclaringType;
        var annotations = column.GetAnnotations().ToList();
        var isNullable = ((IConventionProperty)column).GetIsNullableConfigurationSource() is null ? default(bool?) : column.IsNullable;
        var member = (MemberInfo?)column.PropertyInfo ?? column.FieldInfo;
        owner.RemoveProperty(column);
        var list = owner.AddPrimitiveCollection(column.Name, column.ClrType, member!, element);
        list.FieldInfo = column.FieldInfo;
        list.IsNullable = isNullable ?? list.IsNullable;
        annotations.ForEach(annotation => list.SetAnnotation(annotation.Name, annotation.Value));
    }
}
