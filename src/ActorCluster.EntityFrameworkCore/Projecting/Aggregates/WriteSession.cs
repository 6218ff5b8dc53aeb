using System.Data.Common;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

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

    /// <summary>
    /// Rows scatter over the pages of the table's indexes. With SQLite's defaults, a batch reads most of its pages from the file, and a
    /// checkpoint copies them back at once. These values are 16 MiB and 8,000 pages. An application's own values stay.
    /// </summary>
    private static readonly (string Name, long Default, long Wanted)[] SqliteBuffers =
        [("cache_size", -2000, -16_384), ("wal_autocheckpoint", 1000, 8000)];

    /// <summary>The statements that give the connection the application's settings again.</summary>
    private readonly List<string> _restoring = [];

    private ContextScope? _open;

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

    /// <summary>SQLite has its settings for each connection, and the application gets this one from the pool next.</summary>
    public async Task CloseAsync()
    {
        if (_open is not { Db: var db } scope)
        {
            return;
        }

        var restoring = string.Join(';', _restoring);
        _open = null;
        _restoring.Clear();
        await using (scope)
        {
            if (restoring.Length > 0)
            {
                await using var command = db.Database.GetDbConnection().CreateCommand();
                command.CommandText = restoring;
                await command.ExecuteNonQueryAsync();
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
        _open = await database.OpenAsync();
        var db = _open.Db;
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
            await ChangeAsync(connection, "synchronous", level, SqliteNormal);
        }

        foreach (var (name, standard, wanted) in SqliteBuffers)
        {
            if (standard.Equals(await ExecuteAsync(connection, $"PRAGMA {name}")))
            {
                await ChangeAsync(connection, name, standard, wanted);
            }
        }

        return db;
    }

    private Task<object?> ChangeAsync(DbConnection connection, string pragma, long from, long to)
    {
        _restoring.Add($"PRAGMA {pragma} = {from}");
        return ExecuteAsync(connection, $"PRAGMA {pragma} = {to}");
    }
}
