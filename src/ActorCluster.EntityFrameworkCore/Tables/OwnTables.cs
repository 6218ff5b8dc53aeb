using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Reads and inserts this package's rows without the query filters and save interceptors of the application's context.</summary>
internal static class OwnTables
{
    public static IQueryable<T> Rows<T>(this DbContext db)
        where T : class => db.Set<T>().IgnoreQueryFilters().IgnoreAutoIncludes().AsNoTracking();

    public static IEntityType TypeOf<T>(this DbContext db) => db.Model.FindEntityType(typeof(T))
        ?? throw new InvalidOperationException(
            $"{db.GetType().Name} lacks ActorCluster's tables: call AddActorClusterTables() in OnModelCreating");

    /// <summary>The columns that the application has added to every entity type, such as a tenant or an audit stamp.</summary>
    public static IEnumerable<IProperty> AddedColumnsOf<T>(this DbContext db) =>
        db.TypeOf<T>().GetProperties().Where(column => column.IsShadowProperty() && column.ValueGenerated == ValueGenerated.Never);

    /// <exception cref="DbUpdateException">The key is taken.</exception>
    public static Task InsertAsync<T>(this DbContext db, T row, CancellationToken cancellation)
        where T : class => db.NeedsApplication<T>() ? db.InsertBySaveAsync(row, cancellation) : db.InsertDirectlyAsync(row, cancellation);

    /// <summary>
    /// Inserts a row that another task or instance may insert at the same time. EF Core logs each failed command as an error, so the
    /// statement itself skips a taken key where the provider allows that.
    /// </summary>
    /// <param name="db">The context.</param>
    /// <param name="row">The new row.</param>
    /// <param name="stored">Finds the row with its key.</param>
    /// <param name="cancellation">Cancels the commands.</param>
    public static async Task InsertIfMissingAsync<T>(this DbContext db, T row, IQueryable<T> stored, CancellationToken cancellation)
        where T : class
    {
        if (Providers.IsSupported(db) && !db.NeedsApplication<T>())
        {
            await db.InsertOrSkipAsync(db.EntriesOf(row).Single(), cancellation).ConfigureAwait(false);
            return;
        }

        try
        {
            await db.InsertAsync(row, cancellation).ConfigureAwait(false);
        }
        catch (DbUpdateException)
        {
            if (!await stored.AnyAsync(cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    /// <summary>Inserts a row without <c>SaveChanges</c>, which may demand a user or a tenant. Added columns stay empty.</summary>
    /// <exception cref="DbUpdateException">The key is taken.</exception>
    public static Task InsertDirectlyAsync<T>(this DbContext db, T row, CancellationToken cancellation)
        where T : class => db.GetService<IDatabase>().SaveChangesAsync(db.EntriesOf(row), cancellation);

    /// <inheritdoc cref="InsertDirectlyAsync"/>
    public static void InsertDirectly<T>(this DbContext db, T row)
        where T : class => db.GetService<IDatabase>().SaveChanges(db.EntriesOf(row));

    /// <summary>Inserts a row through <c>SaveChanges</c>, so that the application fills the columns that it has added.</summary>
    /// <exception cref="DbUpdateException">The key is taken.</exception>
    public static async Task InsertBySaveAsync<T>(this DbContext db, T row, CancellationToken cancellation)
        where T : class
    {
        var entry = db.Add(row);
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        entry.State = EntityState.Detached;
    }

    /// <summary>Only the application knows a valid value for a foreign key that it has added.</summary>
    private static bool NeedsApplication<T>(this DbContext db) =>
        db.AddedColumnsOf<T>().Any(column => !column.IsNullable && column.IsForeignKey());

    /// <summary>The row as an added entity that the context does not track.</summary>
    private static IList<IUpdateEntry> EntriesOf<T>(this DbContext db, T row)
        where T : class
    {
        var type = db.TypeOf<T>();
        var values = type.GetProperties().Where(column => column.PropertyInfo is not null)
            .ToDictionary(column => column, column => column.PropertyInfo!.GetValue(row));
        foreach (var column in db.AddedColumnsOf<T>().Where(column => !column.IsNullable && column.ClrType == typeof(string)))
        {
            values[column] = "";
        }

        var updates = db.GetService<IUpdateAdapterFactory>().CreateStandalone();
        updates.CreateEntry(values, type).EntityState = EntityState.Added;
        return updates.GetEntriesToSave();
    }

    private static async Task InsertOrSkipAsync(this DbContext db, IUpdateEntry entry, CancellationToken cancellation)
    {
        var sql = db.GetService<ISqlGenerationHelper>();
        var mapping = entry.EntityType.GetTableMappings().Single();
        var written = mapping.ColumnMappings.Where(each => !entry.IsStoreGenerated(each.Property)).ToList();
        using var factory = db.Database.GetDbConnection().CreateCommand();
        var values = written
            .Select((each, i) => each.TypeMapping.CreateParameter(factory, $"@p{i}", entry.GetCurrentValue(each.Property), nullable: true))
            .ToList();
        var statement = $"INSERT INTO {sql.DelimitIdentifier(mapping.Table.Name, mapping.Table.Schema)} "
            + $"({Named(written.Select(each => each.Column))}) VALUES ({string.Join(", ", values.Select(each => each.ParameterName))}) "
            + $"ON CONFLICT ({Named(mapping.Table.PrimaryKey!.Columns)}) DO NOTHING";
        await db.Database.ExecuteSqlRawAsync(RawSql.Escape(statement), values, cancellation).ConfigureAwait(false);

        string Named(IEnumerable<IColumn> columns) => string.Join(", ", columns.Select(column => sql.DelimitIdentifier(column.Name)));
    }
}
