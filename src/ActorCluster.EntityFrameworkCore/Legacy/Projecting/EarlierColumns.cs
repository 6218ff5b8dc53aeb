using System.Data.Common;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using Database = ActorCluster.EntityFrameworkCore.Tables.Database;

namespace ActorCluster.EntityFrameworkCore.Legacy.Projecting;

/// <summary>
/// Refuses an aggregate's table that has the columns of release 0.8's mapping. That stored structs, typed IDs and most objects as the text
/// <c>{"value":...}</c>, and durations in SQLite as text. Today's column can have the same name and type, as for an ID around a string, so
/// the first rows decide. Without any, the column's type does. A table of scalars is the same in both mappings.
/// </summary>
internal sealed class EarlierColumns(Database database, ILogger log) : IHostedWork
{
    private const int SampledRows = 100;

    /// <summary>The other parts of the start share five seconds with this.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(2);

    /// <returns>The refusal; null if the table has no such column.</returns>
    /// <exception cref="DbException">The table is missing, or cannot be read.</exception>
    public static async Task<string?> FindAsync(DbContext db, IEntityType entity, CancellationToken cancellation)
    {
        var members = entity.GetDerivedTypesInclusive()
            .SelectMany(type => StoredFields.Of(type.ClrType).Select(field => ChangedMemberOf(type, field)))
            .OfType<IPropertyBase>().Distinct().ToList();
        if (members is [] || !Providers.IsSupported(db) || entity.GetTableMappings().FirstOrDefault()?.Table is not { } table)
        {
            return null;
        }

        var texts = await SampleTextsAsync(db, table, cancellation).ConfigureAwait(false);
        var earlier = members.Where(member => texts.Any(text => IsEarlier(member, table.FindColumn(text.Key), text.Key, text.Value)));
        return string.Join(", ", earlier.Select(member => member.Name).Order(StringComparer.Ordinal)) is { Length: > 0 } names
            ? $"the table '{table.Name}' stores {names} as text, in the form of another mapping. Give the table a new name, as with "
                + $"ToTable(\"{table.Name}2\"), and let a migration create that beside the old one. It fills itself from the events"
            : null;
    }

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        var tables = await database.UseAsync(db => Task.FromResult(db.Model.GetEntityTypes().Where(AggregateModel.IsAggregate).ToList()))
            .ConfigureAwait(false);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(StartTimeout);
        return (await Task.WhenAll(tables.Select(table => TryFindAsync(table, timeout.Token))).ConfigureAwait(false)).OfType<string>();
    }

    public Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation) => Task.FromResult<IEnumerable<WorkPart>>([]);

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    /// <summary>Null if both mappings store the field alike, or if the application converts it.</summary>
    private static IPropertyBase? ChangedMemberOf(IEntityType type, FieldInfo field)
    {
        var member = type.FindMember(StoredFields.PropertyOf(field)?.Name ?? field.Name) ?? type.FindMember(field.Name);
        if (member is not IProperty column)
        {
            return member as IComplexProperty;
        }

        return IsDuration(column) || IdColumns.StoredIn(column) is not null || column.IsPrimitiveCollection ? column : null;
    }

    private static bool IsDuration(IPropertyBase member) => StoredFields.Plain(member.ClrType) == typeof(TimeSpan);

    /// <param name="member">A member of the aggregate.</param>
    /// <param name="declared">The model's column of that name, if it has one.</param>
    /// <param name="name">The name of a stored column of text.</param>
    /// <param name="values">That column's first values.</param>
    private static bool IsEarlier(IPropertyBase member, IColumn? declared, string name, List<string> values)
    {
        // A naming convention may have changed the case, and added underscores.
        var own = (member as IProperty)?.GetColumnName() ?? member.Name;
        if (!name.Replace("_", "").Equals(own.Replace("_", ""), StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        return values is [] || IsDuration(member) ? !IsText(declared?.StoreType) : values.TrueForAll(IsWrapped);
    }

    private static bool IsText(string? storeType) => "text".Equals(storeType, StringComparison.OrdinalIgnoreCase);

    private static bool IsWrapped(string text)
    {
        try
        {
            return text.StartsWith("""{"value":""", StringComparison.Ordinal)
                && JsonElement.Parse(text).EnumerateObject().All(each => each.Name is "value" or "custom");
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>The stored columns of text, each with the values in its first rows. A migration fills a column with empty texts.</summary>
    private static async Task<Dictionary<string, List<string>>> SampleTextsAsync(DbContext db, ITable table, CancellationToken cancellation)
    {
        await db.Database.OpenConnectionAsync(cancellation).ConfigureAwait(false);
        await using var command = db.Database.GetDbConnection().CreateCommand();
        var name = db.GetService<ISqlGenerationHelper>().DelimitIdentifier(table.Name, table.Schema);
        command.CommandText = $"SELECT * FROM {name} LIMIT {SampledRows}";
        await using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        var texts = Enumerable.Range(0, reader.FieldCount).Where(place => IsText(reader.GetDataTypeName(place)))
            .ToDictionary(reader.GetName, _ => new List<string>());
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            foreach (var (column, values) in texts)
            {
                if (reader[column] is string { Length: > 0 } value)
                {
                    values.Add(value);
                }
            }
        }

        return texts;
    }

    /// <summary>A database that is down or not migrated does not fail the start. The table looks again before it writes.</summary>
    private async Task<string?> TryFindAsync(IEntityType table, CancellationToken cancellation)
    {
        try
        {
            await database.RequireAsync(cancellation).ConfigureAwait(false);
            return await database.UseAsync(db => FindAsync(db, table, cancellation)).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Providers and their retry strategies throw all kinds.
            log.LogDebug(cause, "The columns of {Table} cannot be read at the start", table.ClrType.Name);
            return null;
        }
    }
}
