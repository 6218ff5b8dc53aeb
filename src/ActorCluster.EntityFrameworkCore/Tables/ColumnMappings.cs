using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Replaces <c>GetTableColumnMappings</c>, whose signature differs between EF Core 10 and 11.</summary>
internal static class ColumnMappings
{
    public static IEnumerable<IColumnMapping> Of(IProperty property) =>
        from type in property.DeclaringType.GetDerivedTypesInclusive().Cast<ITypeBase>()
        from table in type.GetTableMappings()
        from column in table.ColumnMappings
        where column.Property == property
        select column;
}
