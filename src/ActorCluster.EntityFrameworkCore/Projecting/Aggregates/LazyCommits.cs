using System.Data.Common;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Commits a table's rows without waiting for the disk. Their events are durable in the cluster, and the position is in the same
/// transaction. So a power failure loses only the last whole batches, which the table then writes again.
/// </summary>
internal sealed class LazyCommits
{
    private const long SqliteNormal = 1;

    /// <summary>The application's own <c>PRAGMA synchronous</c>; 0 if it is to stay as it is.</summary>
    private long? _sqliteLevel;

    /// <summary>Goes before a statement of the transaction. Readers of a synchronous standby must still find the rows there.</summary>
    public static string PrefixFor(DbContext db) => Providers.IsPostgres(db)
        ? "SELECT set_config('synchronous_commit', 'off', true) WHERE current_setting('synchronous_standby_names', true) = ''; "
        : "";

    /// <summary>SQLite has the setting for each connection, and the application gets this one from the pool next.</summary>
    public async Task<bool> RunAsync(DbContext db, Func<Task<bool>> transaction, CancellationToken cancellation)
    {
        if (_sqliteLevel == 0 || !Providers.IsSqlite(db))
        {
            return await transaction();
        }

        await db.Database.OpenConnectionAsync(cancellation);
        var connection = db.Database.GetDbConnection();
        try
        {
            // Without write-ahead logging, a power failure could damage the file.
            _sqliteLevel ??= await RunAsync(connection, "PRAGMA journal_mode") is "wal"
                && await RunAsync(connection, "PRAGMA synchronous") is long level and > SqliteNormal ? level : 0;
            await SetAsync(connection, SqliteNormal);
            return await transaction();
        }
        finally
        {
            await SetAsync(connection, _sqliteLevel);
            await db.Database.CloseConnectionAsync();
        }
    }

    private static async Task<object?> RunAsync(DbConnection connection, string sql)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    private Task SetAsync(DbConnection connection, long? level) =>
        _sqliteLevel > 0 ? RunAsync(connection, $"PRAGMA synchronous = {level}") : Task.CompletedTask;
}
