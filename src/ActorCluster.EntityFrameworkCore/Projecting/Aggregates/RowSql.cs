using System.Data.Common;
using System.Text;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Writes many rows with plain SQL, in SQLite or PostgreSQL. That is several times cheaper than <c>SaveChanges</c>.</summary>
internal sealed class RowSql
{
    private readonly List<RowColumn> _columns;
    private readonly bool _isLocal;
    private readonly int _rowsPerStatement;
    private readonly string _insert;
    private readonly string _replace;
    private readonly string[] _parameters;

    private RowSql(DbContext db, IEntityType entity, List<RowColumn> columns)
    {
        var sql = db.GetService<ISqlGenerationHelper>();
        var key = entity.FindPrimaryKey()!.Properties.Select(part => part.Name).ToList();
        var changing = columns.FindAll(column => !key.Contains(column.Property) && column.Property != AggregateModel.KeyHash);
        _columns = columns;
        _isLocal = LocalFile.Of(db) is not null;
        _rowsPerStatement = RowsPerStatement(db, columns.Count);
        _parameters = [.. Enumerable.Range(0, _rowsPerStatement * columns.Count).Select(index => $"@p{index}")];
        _insert = $"INSERT INTO {sql.DelimitIdentifier(entity.GetTableName()!, entity.GetSchema())} AS old_row "
            + $"({string.Join(", ", columns.Select(column => Named(column.Property)))}) VALUES ";
        _replace = $" ON CONFLICT ({string.Join(", ", key.Select(Named))}) DO UPDATE SET {string.Join(", ", changing.Select(Assignment))}";

        string Named(string property) => sql.DelimitIdentifier(columns.Find(column => column.Property == property)!.Name);

        // A collation may take two keys for equal. The version then becomes null, and the database refuses the row.
        string Assignment(RowColumn column)
        {
            var name = Named(column.Property);
            var hash = Named(AggregateModel.KeyHash);
            return column.Property == AggregateModel.Version
                ? $"{name} = CASE WHEN old_row.{hash} = excluded.{hash} THEN excluded.{name} END"
                : $"{name} = excluded.{name}";
        }
    }

    /// <returns>Null if the rows must pass through <c>SaveChanges</c>.</returns>
    public static RowSql? TryCreate(DbContext db, IEntityType entity) =>
        Providers.IsSupported(db) && !HasSaveHooks(db) && RowColumns.Of(entity) is { } columns ? new(db, entity, columns) : null;

    /// <summary>In SQLite, the time to bind a parameter grows with their number.</summary>
    public static int RowsPerStatement(DbContext db, int columns) => Math.Max(1, (Providers.IsSqlite(db) ? 128 : 1024) / columns);

    /// <summary>Without <paramref name="replaces"/>, a stream that has a row already makes the statement fail.</summary>
    public Task WriteAsync(DbContext db, List<StreamRow> rows, bool replaces, CancellationToken cancellation) =>
        _isLocal ? WritePreparedAsync(db, rows, replaces, cancellation) : WriteTogetherAsync(db, rows, replaces, cancellation);

    /// <summary>The application's own code in a save may change or audit the rows.</summary>
    private static bool HasSaveHooks(DbContext db)
    {
        var interceptors = db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
        return interceptors.Any(each => each is ISaveChangesInterceptor && each.GetType().Assembly != typeof(RowSql).Assembly)
            || db.GetType().GetMethods().Any(each => each.Name == nameof(db.SaveChangesAsync) && each.DeclaringType != typeof(DbContext));
    }

    private static DbParameter ParameterOf(DbCommand command, string name, RowColumn column, StreamRow row)
    {
        var parameter = column.Mapping.CreateParameter(command, name, column.Read(row), nullable: true);
        SqliteStrings.RequireWhole(parameter);
        return parameter;
    }

    /// <summary>
    /// A local file has no round trips to save, so one prepared statement for all rows is the cheapest. EF Core would prepare it for each
    /// row again. An application's own database keeps EF Core's commands, which its interceptors may need to see.
    /// </summary>
    private async Task WritePreparedAsync(DbContext db, List<StreamRow> rows, bool replaces, CancellationToken cancellation)
    {
        await using var command = db.Database.GetDbConnection().CreateCommand();
        command.Transaction = db.Database.CurrentTransaction!.GetDbTransaction();
        var names = string.Join(", ", _parameters[.._columns.Count]);
        var onConflict = replaces ? _replace : "";
        command.CommandText = $"{_insert}({names}){onConflict}";
        foreach (var row in rows)
        {
            command.Parameters.Clear();
            foreach (var (index, column) in _columns.Index())
            {
                command.Parameters.Add(ParameterOf(command, _parameters[index], column, row));
            }

            await command.ExecuteNonQueryAsync(cancellation);
        }
    }

    private async Task WriteTogetherAsync(DbContext db, List<StreamRow> rows, bool replaces, CancellationToken cancellation)
    {
        await using var factory = db.Database.GetDbConnection().CreateCommand();
        var prefix = WriteSession.PrefixFor(db);
        foreach (var some in rows.Chunk(_rowsPerStatement))
        {
            var text = new StringBuilder(prefix).Append(_insert);
            var values = new List<object>(some.Length * _columns.Count);
            foreach (var row in some)
            {
                text.Append(values.Count == 0 ? "(" : ", (").AppendJoin(", ", _parameters.AsSpan(values.Count, _columns.Count)).Append(')');
                foreach (var column in _columns)
                {
                    values.Add(ParameterOf(factory, _parameters[values.Count], column, row));
                }
            }

            text.Append(replaces ? _replace : "");
            await db.Database.ExecuteSqlRawAsync(RawSql.Escape(text.ToString()), values, cancellation);
            prefix = "";
        }
    }
}
