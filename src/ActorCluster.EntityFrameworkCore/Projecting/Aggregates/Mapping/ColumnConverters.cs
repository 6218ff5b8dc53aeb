using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Converts the members of an aggregate that not every database can store as they are. A compiled model repeats these expressions in the
/// application's source, so they may use only public members.
/// </summary>
internal static class ColumnConverters
{
    private static readonly Expression<Func<DateTime, DateTime>> InUtc =
        time => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc);

    private static readonly Dictionary<Type, ValueConverter> Times = new()
    {
        [typeof(DateTime)] = new ValueConverter<DateTime, DateTime>(InUtc, InUtc),
        [typeof(DateTimeOffset)] = new ValueConverter<DateTimeOffset, DateTime>(
            time => time.UtcDateTime,
            time => new(time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc))),
    };

    /// <summary>These hold the same time in UTC, but without a kind.</summary>
    private static readonly Dictionary<Type, ValueConverter> TimesWithoutZone = new()
    {
        [typeof(DateTime)] = new ValueConverter<DateTime, DateTime>(
            time => DateTime.SpecifyKind(time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time, DateTimeKind.Unspecified), InUtc),
        [typeof(DateTimeOffset)] = new ValueConverter<DateTimeOffset, DateTime>(
            time => DateTime.SpecifyKind(time.UtcDateTime, DateTimeKind.Unspecified),
            time => new(DateTime.SpecifyKind(time, DateTimeKind.Utc))),
    };

    /// <summary>PostgreSQL's provider refuses a time in UTC for a column that is declared as <c>timestamp</c>.</summary>
    public static void SuitDeclaredType(IMutableProperty column)
    {
        var declared = (column[RelationalAnnotationNames.ColumnType] as string)?.ToLowerInvariant() ?? "";
        var hasNoZone = declared.StartsWith("timestamp", StringComparison.Ordinal)
            && !declared.Contains("tz", StringComparison.Ordinal) && !declared.Contains("with ", StringComparison.Ordinal);
        if (hasNoZone && column.GetValueConverter() is { } converter && converter == ForTime(column.ClrType))
        {
            column.SetValueConverter(TimesWithoutZone[converter.ModelClrType]);
        }
    }

    /// <summary>PostgreSQL's provider accepts only UTC, and SQLite's cannot compare a DateTimeOffset. Null for other types.</summary>
    public static ValueConverter? ForTime(Type type) => Times.GetValueOrDefault(Nullable.GetUnderlyingType(type) ?? type);

    public static void StoreAsJsonText(IMutableProperty column)
    {
        var table = AggregateModel.TableOf(column.DeclaringType)!;
        var converter = typeof(JsonText<,>).MakeGenericType(table.ClrType, column.ClrType);
        column.SetValueConverter((ValueConverter?)Activator.CreateInstance(converter));
        column.SetValueComparer(ValueComparer.CreateDefault(column.ClrType, favorStructuralComparisons: false));
    }

    /// <summary>Goes by the expression, because a compiled model has converters of another class.</summary>
    public static bool IsJsonText(IReadOnlyProperty column) =>
        column.GetValueConverter()?.ConvertToProviderExpression.Body is MethodCallExpression call
        && call.Method.DeclaringType == typeof(JsonColumn);

    private sealed class JsonText<TAggregate, TMember>() : ValueConverter<TMember, string>(
        value => JsonColumn.Write<TAggregate, TMember>(value), json => JsonColumn.Read<TAggregate, TMember>(json));
}
