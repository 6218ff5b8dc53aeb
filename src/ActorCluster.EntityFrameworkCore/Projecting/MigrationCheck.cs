using System.Data.Common;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using Database = ActorCluster.EntityFrameworkCore.Tables.Database;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Keeps a new instance unready while its database lacks a migration, so that a deployment stops at its first instance. A database that
/// is down says nothing about the build, and the instance must still take commands then.
/// </summary>
/// <param name="database">The application's own database.</param>
/// <param name="hasProjections">Only the application knows a projection's tables, so with one, the columns of all tables count.</param>
/// <param name="time">The host's clock.</param>
/// <param name="loggers">The host's logs.</param>
internal sealed class MigrationCheck(Database database, bool hasProjections, TimeProvider time, ILoggerFactory loggers)
    : Worker($"database of {database.Name}", database, time, loggers)
{
    private const string InsufficientPrivilege = "42501";

    /// <summary>A database that takes longer counts as down.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(8);

    private volatile WorkProblem? _lack;
    private volatile bool _hasEnded;

    public override WorkPart? Unaccepted => _hasEnded ? null : new(PartKind.Table, Name, _lack);

    protected override bool NeedsDatabase => false;

    protected override async Task WorkAsync(CancellationToken stop)
    {
        if (await TryFindLackAsync(stop) is { } lack)
        {
            _lack = new(ProblemCause.Database, lack);
            throw new InvalidOperationException(lack);
        }

        _hasEnded = true;
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
    }

    private static bool IsOfAggregate(ITable table) =>
        table.EntityTypeMappings.Any(mapping => AggregateModel.TableOf(mapping.TypeBase) is not null);

    private static bool IsNeeded(DbContext db, ITable table) =>
        IsOfAggregate(table) || table.EntityTypeMappings.Any(mapping => mapping.TypeBase == db.TypeOf<ProjectionRow>());

    private static string Describe(ITable table, DbException error, List<string> pending)
    {
        var cause = error.Message.Split('\n')[0].TrimEnd('\r', '.');
        var remedy = pending.Count == 0
            ? "Add a migration for it with 'dotnet ef migrations add', and apply that"
            : $"Apply the pending migrations: {string.Join(", ", pending)}";
        return $"the table '{table.Name}' lacks a migration ({cause}). {remedy}";
    }

    /// <summary>SQLite takes an unknown name in quotes for a string, unless it has the table's alias before it.</summary>
    private static string QueryOf(DbContext db, ITable table)
    {
        var sql = db.GetService<ISqlGenerationHelper>();
        var columns = string.Join(", ", table.Columns.Select(column => $"t.{sql.DelimitIdentifier(column.Name)}"));
        return RawSql.Escape($"SELECT {columns} FROM {sql.DelimitIdentifier(table.Name, table.Schema)} AS t WHERE 1 = 0");
    }

    private static async Task<List<string>> FindPendingAsync(DbContext db, CancellationToken cancellation) =>
        db.Database.GetMigrations().Any() ? [.. await db.Database.GetPendingMigrationsAsync(cancellation)] : [];

    private async Task<string?> TryFindLackAsync(CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(QueryTimeout);
        try
        {
            await Database.RequireAsync(timeout.Token);
            return await Database.UseAsync(db => FindLackAsync(db, timeout.Token));
        }
        catch (Exception cause) when (!stop.IsCancellationRequested)
        {
            // The tables' own workers report the outage. It does not undo an earlier finding.
            Log.LogDebug(cause, "The columns of the {Worker} cannot be read", Name);
            return _lack?.Text;
        }
    }

    private async Task<string?> FindLackAsync(DbContext db, CancellationToken cancellation)
    {
        foreach (var table in db.Model.GetRelationalModel().Tables.Where(each => hasProjections || IsOfAggregate(each)))
        {
            try
            {
                await db.Database.ExecuteSqlRawAsync(QueryOf(db, table), cancellation);
            }
            catch (DbException error) when (error.SqlState == InsufficientPrivilege)
            {
                Log.LogDebug(error, "The {Worker} does not let this user read {Table}", Name, table.Name);
            }
            catch (DbException error) when (DatabaseErrors.IsMissingTable(error) || DatabaseErrors.IsMissingColumn(error))
            {
                // Without a migration that would create it, a missing table may be one that the service never uses.
                var pending = await FindPendingAsync(db, cancellation);
                if (DatabaseErrors.IsMissingColumn(error) || IsNeeded(db, table) || pending.Count > 0)
                {
                    return Describe(table, error, pending);
                }
            }
        }

        return null;
    }
}
