using System.Linq.Expressions;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Keeps the offset of a <see cref="DateTimeOffset"/>, for which neither SQLite nor PostgreSQL has a type. The member is stored as text,
/// which queries return, and <see cref="Querying.TimeUses"/> makes them compare its instant. No index can serve an instant that is computed
/// from text, so a member outside a document or a list also has its instant in a column:
/// <code>
/// property            column       value
/// Slot                Slot_Local   2027-03-01T09:00:00+01:00
/// Slot_Utc (shadow)   Slot         2027-03-01 08:00 UTC, with the member's declared type and indexes
/// </code>
/// </summary>
internal static class TimeColumns
{
    /// <summary>Marks a table that has only the instants.</summary>
    public const string UtcAnnotation = "ActorCluster:StoresTimesInUtc";

    /// <returns>Null for another provider, which stores the type in its own way.</returns>
    public static ValueConverter? ConverterFor(string provider) => provider switch
    {
        Providers.Sqlite => new ValueConverter<DateTimeOffset, string>(
            time => TimeColumn.WriteForSqlite(time), text => TimeColumn.Read(text)),
        Providers.Postgres => new ValueConverter<DateTimeOffset, string>(
            time => TimeColumn.WriteForPostgres(time), text => TimeColumn.Read(text)),
        _ => null,
    };

    /// <summary>Goes by the expression, because a compiled model has converters of another class.</summary>
    public static bool IsText(ValueConverter? converter) =>
        converter?.ConvertToProviderExpression.Body is MethodCallExpression call && call.Method.DeclaringType == typeof(TimeColumn);

    /// <summary>Whether one of the type's own members is a time as text, or a list of those.</summary>
    public static bool AreIn(IReadOnlyTypeBase type) =>
        type.GetProperties().Any(member => IsText(member.GetValueConverter()) || IsText(member.GetElementType()?.GetValueConverter()));

    /// <summary>The shadow property for the member that these names reach from the aggregate.</summary>
    public static string InstantNameOf(IEnumerable<string> path) => $"{string.Join('_', path)}_Utc";

    /// <summary>The shadow properties of an entity's instants, each with the function that takes its value from a state.</summary>
    public static Dictionary<string, Func<object?, object?>> ReadersOf(IEntityType entity) =>
        PathsIn(entity).ToDictionary(InstantNameOf, Func<object?, object?> (path) => state => path.Aggregate(state, Read));

    /// <exception cref="InvalidOperationException">The application's configuration of a time allows no second column.</exception>
    public static void AddInstantsTo(IMutableEntityType entity)
    {
        foreach (var path in PathsIn(entity).Where(path => path[0].DeclaringType == entity).ToList())
        {
            var time = (IMutableProperty)path[^1];
            RequireOrdinary(time);
            var mayBeNull = time.IsNullable || path.OfType<IReadOnlyComplexProperty>().Any(owner => owner.IsNullable);
            var instant = entity.AddProperty(InstantNameOf(path), mayBeNull ? typeof(DateTimeOffset?) : typeof(DateTimeOffset));
            instant.SetValueConverter(ColumnConverters.ForTime(typeof(DateTimeOffset)));
            instant.ValueGenerated = ValueGenerated.Never;
            MoveColumn(time, instant);
            MoveIndexes(entity, time, instant);
        }
    }

    private static string InstantNameOf(IReadOnlyPropertyBase[] path) => InstantNameOf(path.Select(member => member.Name));

    private static object? Read(object? owner, IReadOnlyPropertyBase member) =>
        owner is null ? null : ((IPropertyBase)member).GetGetter().GetClrValue(owner);

    /// <summary>The times that have columns of their own, each after the objects that contain it.</summary>
    private static IEnumerable<IReadOnlyPropertyBase[]> PathsIn(IReadOnlyTypeBase type)
    {
        foreach (var time in type.GetProperties().Where(member => IsText(member.GetValueConverter())))
        {
            yield return [time];
        }

        foreach (var nested in type.GetComplexProperties().Where(each => !each.ComplexType.IsMappedToJson()))
        {
            foreach (var path in PathsIn(nested.ComplexType))
            {
                yield return [nested, .. path];
            }
        }
    }

    private static void RequireOrdinary(IMutableProperty time)
    {
        var isGenerated = time.GetComputedColumnSql() is not null;
        if (isGenerated || time.IsKey() || time.IsForeignKey())
        {
            var table = AggregateModel.TableOf(time.DeclaringType)!.ClrType.Name;
            throw new InvalidOperationException(
                $"{time.DeclaringType.ClrType.Name}.{time.Name} is part of a key or has a computed column, which cannot keep its offset: "
                + $"accept UTC with model.AggregateTable<{table}>().StoreTimesInUtc()");
        }
    }

    /// <summary>What the application has declared, such as a name or <c>timestamp(3)</c>, is meant for a column of times.</summary>
    private static void MoveColumn(IMutableProperty time, IMutableProperty instant)
    {
        // Only the name in a table has the prefix of a struct. An abstract class may have no table.
        var table = StoreObjectIdentifier.Create(instant.DeclaringType, StoreObjectType.Table);
        var name = (table is null ? null : time.GetColumnName(table.Value)) ?? time.GetColumnName();

        // The annotations of databases have a prefix, such as "Relational:".
        foreach (var annotation in time.GetAnnotations().Where(each => each.Name.Contains(':')).ToList())
        {
            instant.SetAnnotation(annotation.Name, annotation.Value);
            time.RemoveAnnotation(annotation.Name);
        }

        if (time.GetPrecision() is { } precision)
        {
            instant.SetPrecision(precision);
            time.SetPrecision(null);
        }

        instant.SetColumnName(name);
        time.SetColumnName($"{name}_Local");
    }

    private static void MoveIndexes(IMutableEntityType entity, IMutableProperty time, IMutableProperty instant)
    {
        var indexes = entity.GetDerivedTypesInclusive().SelectMany(type => type.GetDeclaredIndexes());
        foreach (var old in indexes.Where(index => index.Properties.Contains(time)).ToList())
        {
            var owner = old.DeclaringEntityType;
            IMutablePropertyBase[] parts = [.. old.Properties.Select(part => part == time ? instant : part)];
            var annotations = old.GetAnnotations().ToList();
            owner.RemoveIndex(old);
            var moved = old.Name is { } name ? owner.AddIndex(parts, name) : owner.AddIndex(parts);
            moved.IsUnique = old.IsUnique;
            moved.IsDescending = old.IsDescending;
            annotations.ForEach(annotation => moved.SetAnnotation(annotation.Name, annotation.Value));
        }
    }
}
