using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Chooses types in which a database keeps and compares values as .NET does, unless the application has chosen.</summary>
/// <param name="provider">The name of the database's provider.</param>
/// <param name="storesTimesInUtc">Whether the application has given up the offsets.</param>
internal sealed class ColumnTypes(string provider, bool storesTimesInUtc)
{
    /// <summary>SQL Server's default ignores case, so two streams could claim one row.</summary>
    private const string BinaryCollation = "Latin1_General_100_BIN2";

    /// <summary>SQL Server's default rounds to two places. A <c>decimal</c> can hold any number of 28 digits.</summary>
    private const int Precision = 28;

    private const int Scale = 10;

    public static bool IsConverted(IReadOnlyProperty column) =>
        column.GetValueConverter() is not null || column.GetProviderClrType() is not null;

    /// <summary>Inside JSON, providers compare or return these in another spelling than they write.</summary>
    public static bool NeedsOwnColumn(Type type) => type == typeof(byte[]) || StoredFields.Plain(type) == typeof(TimeOnly);

    /// <param name="type">An entity or a complex type.</param>
    /// <param name="allowsNull">False if EF Core needs a required member to tell whether the object is null.</param>
    public void Complete(IConventionTypeBase type, bool allowsNull)
    {
        foreach (var column in type.GetDeclaredProperties().ToList())
        {
            if (!column.IsShadowProperty())
            {
                CompleteMember(column, allowsNull);
            }

            if (provider == Providers.SqlServer && column.FindAnnotation(RelationalAnnotationNames.ColumnType) is null)
            {
                SuitSqlServer(column);
            }
        }

        foreach (var nested in type.GetDeclaredComplexProperties().ToList())
        {
            var isDocument = nested.ComplexType.IsMappedToJson();
            if (isDocument && !nested.ClrType.IsValueType)
            {
                nested.Builder.IsRequired(false, fromDataAnnotation: true);
            }

            Complete(nested.ComplexType, isDocument || (allowsNull && !nested.IsNullable));
        }
    }

    private static void SuitSqlServer(IConventionProperty column)
    {
        var stored = StoredFields.Plain(column.GetValueConverter()?.ProviderClrType ?? column.GetProviderClrType() ?? column.ClrType);
        if (stored == typeof(string) && !column.IsForeignKey() && !column.DeclaringType.IsMappedToJson())
        {
            column.Builder.UseCollation(BinaryCollation);
        }
        else if (stored == typeof(decimal) && column.GetPrecision() is null)
        {
            column.Builder.HasPrecision(Precision)?.HasScale(Scale);
        }
    }

    private void CompleteMember(IConventionProperty column, bool allowsNull)
    {
        // A member that is declared as not null may still wait for a later event.
        if (allowsNull && !column.ClrType.IsValueType)
        {
            column.Builder.IsRequired(false, fromDataAnnotation: true);
        }

        if (!IsConverted(column) && NeedsOwnColumn(column.ClrType) && column.DeclaringType.IsMappedToJson())
        {
            ColumnConverters.StoreAsJsonText((IMutableProperty)column);
        }
        else if (!IsConverted(column) && ConverterOf(column.ClrType) is { } converter)
        {
            column.Builder.HasConversion(converter);
        }
        else if (column.GetElementType() is { } element && ConverterOf(element.ClrType) is { } elementConverter)
        {
            element.Builder.HasConversion(elementConverter);
        }
    }

    private ValueConverter? ConverterOf(Type type)
    {
        // SQLite cannot compare durations, and SQL Server's time ends at 24 hours.
        if (StoredFields.Plain(type) == typeof(TimeSpan) && provider != Providers.Postgres)
        {
            return new TimeSpanToTicksConverter();
        }

        if (StoredFields.Plain(type) == typeof(DateTimeOffset) && !storesTimesInUtc)
        {
            return TimeColumns.ConverterFor(provider);
        }

        return ColumnConverters.ForTime(type) ?? IdColumns.ConverterOf(type);
    }
}
