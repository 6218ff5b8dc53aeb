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
        where T : class
    {
        // Only the application knows a valid value for a foreign key that it has added.
        var needsApplication = db.AddedColumnsOf<T>().Any(column => !column.IsNullable && column.IsForeignKey());
        return needsApplication ? db.InsertBySaveAsync(row, cancellation) : db.InsertDirectlyAsync(row, cancellation);
    }

    /// <summary>Inserts a row without <c>SaveChanges</c>, which may demand a user or a tenant. Added columns stay empty.</summary>
    /// <exception cref="DbUpdateException">The key is taken.</exception>
    public static Task InsertDirectlyAsync<T>(this DbContext db, T row, CancellationToken cancellation)
        where T : class
    {
        var type = db.TypeOf<T>();
        var values = type.GetProperties().Where(column => column.PropertyInfo is not null)
            .ToDictionary(column => column.Name, column => column.PropertyInfo!.GetValue(row));
        foreach (var column in db.AddedColumnsOf<T>().Where(column => !column.IsNullable && column.ClrType == typeof(string)))
        {
            values[column.Name] = "";
        }

        var updates = db.GetService<IUpdateAdapterFactory>().CreateStandalone();
        updates.CreateEntry(values, type).EntityState = EntityState.Added;
        return db.GetService<IDatabase>().SaveChangesAsync(updates.GetEntriesToSave(), cancellation);
    }

    /// <summary>Inserts a row through <c>SaveChanges</c>, so that the application fills the columns that it has added.</summary>
    /// <exception cref="DbUpdateException">The key is taken.</exception>
    public static async Task InsertBySaveAsync<T>(this DbContext db, T row, CancellationToken cancellation)
        where T : class
    {
        var entry = db.Add(row);
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        entry.State = EntityState.Detached;
    }
}
