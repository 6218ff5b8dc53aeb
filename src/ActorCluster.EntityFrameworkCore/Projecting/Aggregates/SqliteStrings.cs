using System.Data.Common;
using System.Text;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// SQLite's driver cuts a long string at its first U+0000, without an error. This refuses such a string in an aggregate's table and in a
/// local file. The application's other writes to its own database are left alone.
/// </summary>
internal sealed class SqliteStrings : DbCommandInterceptor
{
    private const int MaxUncutBytes = 512;

    public static SqliteStrings Guard { get; } = new();

    /// <exception cref="InvalidOperationException">The database would store only the start of the parameter's value.</exception>
    public static void RequireWhole(DbParameter parameter)
    {
        if (parameter is SqliteParameter { Value: string text } && text.Contains('\0') && Encoding.UTF8.GetByteCount(text) > MaxUncutBytes)
        {
            throw new InvalidOperationException(
                $"a string of over {MaxUncutBytes} bytes has the character U+0000, at which SQLite would cut the string");
        }
    }

    public override InterceptionResult<DbDataReader> ReaderExecuting(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result)
    {
        RequireWhole(command, eventData);
        return result;
    }

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default) => new(ReaderExecuting(command, eventData, result));

    public override InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result)
    {
        RequireWhole(command, eventData);
        return result;
    }

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(NonQueryExecuting(command, eventData, result));

    private static void RequireWhole(DbCommand command, CommandEventData eventData)
    {
        var isWrite = eventData.CommandSource is CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteSqlRaw;
        if (!isWrite || command is not SqliteCommand || eventData.Context is not { } db)
        {
            return;
        }

        var writesDerivedRows = RowWrites.IsAllowed(db) || LocalFile.Of(db) is not null;
        if (writesDerivedRows)
        {
            foreach (DbParameter parameter in command.Parameters)
            {
                RequireWhole(parameter);
            }
        }
    }
}
