using System.Collections;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// A column holds a <see cref="DateTimeOffset"/> in UTC, so a time with an offset can come back on another day. A table refuses such a
/// time, unless the application has accepted that. Releases up to 0.11 have stored it, and their tables must go on filling. So the rule
/// begins when a table is found empty, which a row among the projections records for all spaces.
/// </summary>
internal static class TimeOffsets
{
    public const string Annotation = "ActorCluster:StoresTimesInUtc";

    public static bool AreLostIn(IReadOnlyProperty column) =>
        (column.GetElementType()?.GetValueConverter() ?? column.GetValueConverter()) is { } converter
        && converter.ModelClrType == typeof(DateTimeOffset) && converter.ProviderClrType == typeof(DateTime);

    public static bool AreRefusedInNewTable(IEntityType table) =>
        table[Annotation] is not true && AggregateModel.PartsOf(table).SelectMany(type => type.GetProperties()).Any(AreLostIn);

    /// <summary>Whether the table of <typeparamref name="T"/> has the rule, or gets it at the next takeover. It only reads.</summary>
    public static async Task<bool> AreRefusedAsync<T>(DbContext db, CancellationToken cancellation)
        where T : class
    {
        var table = db.TypeOf<T>();
        if (!AreRefusedInNewTable(table))
        {
            return false;
        }

        // In this order, because another space's owner adds the marker before its first row.
        var name = MarkerOf(table);
        return !await db.Set<T>().IgnoreQueryFilters().AnyAsync(cancellation)
            || await db.Rows<ProjectionRow>().AnyAsync(row => row.Name == name, cancellation);
    }

    /// <summary>As <see cref="AreRefusedAsync"/>, and records the rule. Call it before an owner writes rows.</summary>
    public static async Task<bool> SettleAsync<T>(Database database, CancellationToken cancellation)
        where T : class
    {
        var name = await database.UseAsync(async db => await AreRefusedAsync<T>(db, cancellation) ? MarkerOf(db.TypeOf<T>()) : null);
        if (name is not null)
        {
            await database.GetOrAddAsync(rows => rows.Where(row => row.Name == name), new ProjectionRow { Name = name }, cancellation);
        }

        return name is not null;
    }

    /// <exception cref="InvalidOperationException">The column's member has a time with an offset.</exception>
    public static void Refuse(IReadOnlyProperty column, object owner)
    {
        var value = column.FieldInfo!.GetValue(owner);
        var times = (value as IEnumerable ?? new[] { value }).OfType<DateTimeOffset>();
        if (times.Any(time => time.Offset != TimeSpan.Zero))
        {
            var table = AggregateModel.TableOf(column.DeclaringType)!.ClrType.Name;
            throw new InvalidOperationException(
                $"{column.Name} has a time with an offset, but its column holds UTC, so the row could show another day: keep the time in "
                + $"UTC and its local day in a member of its own, or accept that with model.AggregateTable<{table}>().StoreTimesInUtc()");
        }
    }

    private static string MarkerOf(IEntityType table) => $"table:{table.GetSchemaQualifiedTableName()}#offsets";
}
