using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Removes deleted rows from SQLite's files. By default it leaves them in free space, and in the write-ahead log. One caller uses an
/// object at a time.
/// </summary>
internal sealed class SqliteBytes(Database database)
{
    /// <summary>The erasure whose rows have left the log. It begins at 0, because an earlier owner may have stopped early.</summary>
    private long _truncatedAfter;

    /// <summary>Has an open connection fill deleted content with zeros, also the old content of an updated row.</summary>
    public static async Task OverwriteDeletedAsync(DbContext db, CancellationToken cancellation)
    {
        if (Providers.IsSqlite(db))
        {
            await ExecuteAsync(db, "PRAGMA secure_delete = ON", cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Empties the log once after each erasure. While a reader or a writer prevents that, each call tries again.</summary>
    /// <param name="erasure">The last erasure that the rows have followed.</param>
    public async Task TruncateLogAsync(long? erasure)
    {
        if (erasure is { } followed && followed != _truncatedAfter && await database.UseAsync(TryTruncateAsync))
        {
            _truncatedAfter = followed;
        }
    }

    private static async Task<bool> TryTruncateAsync(DbContext db)
    {
        const long NotBusy = 0;
        if (!Providers.IsSqlite(db))
        {
            return true;
        }

        await db.Database.OpenConnectionAsync();
        var result = await ExecuteAsync(db, "PRAGMA wal_checkpoint(TRUNCATE)", CancellationToken.None);
        await db.Database.CloseConnectionAsync();
        return result is NotBusy;
    }

    private static async Task<object?> ExecuteAsync(DbContext db, string sql, CancellationToken cancellation)
    {
        using var command = db.Database.GetDbConnection().CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync(cancellation).ConfigureAwait(false);
    }
}
