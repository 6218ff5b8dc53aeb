using System.Data.Common;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// The context for a table's transactions. It serves several in a row, because a new context and connection cost more than a small batch.
/// <para>
/// Its commits do not wait for the disk. The events are durable in the cluster, and the position is in the same transaction as the rows.
/// So a power failure loses only the last whole batches, which the table then writes again.
/// </para>
/// </summary>
/// <param name="database">The application's database.</param>
/// <param name="isReusable">False if the application's code takes part in the transactions, and so expects a new scope for each.</param>
internal sealed class WriteSession(Database database, bool isReusable)
{
    private const long SqliteNormal = 1;

    private (AsyncServiceScope Scope, DbContext Db)? _open;

    /// <summary>The application's own <c>PRAGMA synchronous</c>, while the connection has another.</summary>
    private long? _sqliteLevel;

    /// <summary>Goes before a statement of the transaction. Readers of a synchronous standby must still find the rows there.</summary>
    public static string PrefixFor(DbContext db) => Providers.IsPostgres(db)
        ? "SELECT set_config('synchronous_commit', 'off', true) WHERE current_setting('synchronous_standby_names', true) = ''; "
        : "";

    public async Task<bool> RunAsync(Func<DbContext, Task<bool>> transaction, CancellationToken cancellation)
    {
        var isCommitted = false;
        try
        {
            isCommitted = await transaction(_open?.Db ?? await OpenAsync(cancellation));
            return isCommitted;
        }
        finally
        {
            if (!isCommitted || !isReusable)
            {
                await CloseAsync();
            }
        }
    }

    /// <summary>SQLite has the setting for each connection, and the application gets this one from the pool next.</summary>
    public async Task CloseAsync()
    {
        if (_open is not var (scope, db))
        {
            return;
        }

        var level = _sqliteLevel;
        _open = null;
        _sqliteLevel = null;
        await using (scope)
        {
            if (level is not null)
            {
                await ExecuteAsync(db.Database.GetDbConnection(), $"PRAGMA synchronous = {level}");
            }

            await db.Database.CloseConnectionAsync();
        }
    }

    private static async Task<object?> ExecuteAsync(DbConnection connection, string sql)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    /// <summary>A server's connection goes back to its pool after each transaction, because many tenants' tables share that.</summary>
    private async Task<DbContext> OpenAsync(CancellationToken cancellation)
    {
        _open = database.Open();
        var db = _open.Value.Db;
        db.Database.AutoSavepointsEnabled = false;
        if (!Providers.IsSqlite(db))
        {
            return db;
        }

        await db.Database.OpenConnectionAsync(cancellation);
        await SqliteBytes.OverwriteDeletedAsync(db, cancellation);

        // Without write-ahead logging, a power failure could damage the file.
        var connection = db.Database.GetDbConnection();
        if (await ExecuteAsync(connection, "PRAGMA journal_mode") is "wal"
            && await ExecuteAsync(connection, "PRAGMA synchronous") is long level and > SqliteNormal)
        {
            _sqliteLevel = level;
            await ExecuteAsync(connection, $"PRAGMA synchronous = {SqliteNormal}");
        }

        return db;
    }
}
