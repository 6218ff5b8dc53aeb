using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Writes the rows of some streams, in the caller's transaction.</summary>
internal sealed class RowWriter<T>(IEntityType entity, RowSql? sql)
    where T : class
{
    private const string Savepoint = "actorcluster_rows";

    private readonly StateGuard _guard = new(entity);

    /// <summary>Whether the rows pass through <c>SaveChanges</c>, and so through the application's code.</summary>
    public bool UsesSaveChanges => sql is null;

    public static RowWriter<T> For(DbContext db) => new(db.TypeOf<T>(), RowSql.TryCreate(db, db.TypeOf<T>()));

    /// <summary>Writes all rows, or throws.</summary>
    public async Task WriteAsync(DbContext db, List<StreamRow> rows, CancellationToken cancellation)
    {
        var deleted = UsesSaveChanges ? rows : rows.FindAll(row => row.State is null);
        await new AggregateRows<T>(db).DeleteAsync(deleted.ConvertAll(row => row.Key), cancellation);
        await StoreAsync(db, rows.FindAll(row => row.State is not null), replaces: true, cancellation);
    }

    /// <summary>Deletes all old rows first, so that streams can swap the values of a unique index. Then it tries each new row.</summary>
    /// <returns>The refusals by key. Roll back if there are any, because those streams have lost their old rows.</returns>
    public async Task<Dictionary<string, Exception>> WriteEachAsync(DbContext db, List<StreamRow> rows, CancellationToken cancellation)
    {
        var table = new AggregateRows<T>(db);
        await table.RequireColumnsAsync(cancellation);
        var present = await table.FindAsync(rows.Select(row => row.Key), cancellation);
        await table.DeleteAsync([.. rows.Select(row => row.Key).Where(present.ContainsKey)], cancellation);
        if (Providers.IsPostgres(db))
        {
            // A deferred constraint would fail only the commit, which cannot tell the row.
            await db.Database.ExecuteSqlRawAsync("SET CONSTRAINTS ALL IMMEDIATE", cancellation);
        }

        Dictionary<string, Exception> refusals = [];
        await BisectAsync(db, rows.FindAll(row => row.State is not null), refusals, cancellation);
        return refusals;
    }

    private async Task BisectAsync(
        DbContext db, List<StreamRow> rows, Dictionary<string, Exception> refusals, CancellationToken cancellation)
    {
        var transaction = db.Database.CurrentTransaction!;
        await transaction.CreateSavepointAsync(Savepoint, cancellation);
        Exception? refusal = null;
        try
        {
            await StoreAsync(db, rows, replaces: false, cancellation);
        }
        catch (Exception cause) when (RowFaults.ConcernsRow(cause))
        {
            refusal = cause;
            db.ChangeTracker.Clear();
            await transaction.RollbackToSavepointAsync(Savepoint, cancellation);
        }

        await transaction.ReleaseSavepointAsync(Savepoint, cancellation);
        if (refusal is not null && rows is [var only])
        {
            refusals[only.Key] = refusal;
        }
        else if (refusal is not null)
        {
            await BisectAsync(db, rows[..(rows.Count / 2)], refusals, cancellation);
            await BisectAsync(db, rows[(rows.Count / 2)..], refusals, cancellation);
        }
    }

    private Task StoreAsync(DbContext db, List<StreamRow> rows, bool replaces, CancellationToken cancellation)
    {
        if (rows.Count == 0)
        {
            return Task.CompletedTask;
        }

        rows.ForEach(row => _guard.Require(row.State!));
        return sql?.WriteAsync(db, rows, replaces, cancellation) ?? new AggregateRows<T>(db).InsertBySaveAsync(rows, cancellation);
    }
}
