using System.Data.Common;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>
/// The transaction in which a projection writes; the node commits it together with the position in the topic. It ends with the call that
/// was handed it.
/// </summary>
public sealed class ProjectionTables
{
    private readonly ModelDatabase _database;

    internal ProjectionTables(ModelDatabase database, DbConnection connection, DbTransaction transaction) =>
        (_database, DbConnection, DbTransaction) = (database, connection, transaction);

    /// <summary>Whether the tables are in PostgreSQL; otherwise they are in SQLite.</summary>
    public bool IsPostgreSql => _database.IsPostgres;

    /// <summary>The open connection to either database, for libraries that take one.</summary>
    public DbConnection DbConnection { get; }

    /// <summary>The open transaction. It cannot be committed or rolled back here.</summary>
    public DbTransaction DbTransaction { get; }

    /// <summary><see cref="DbConnection"/> as SQLite's.</summary>
    /// <exception cref="InvalidOperationException">The tables are in PostgreSQL.</exception>
    public SqliteConnection Connection =>
        DbConnection as SqliteConnection ?? throw new InvalidOperationException("the tables are in PostgreSQL: use DbConnection");

    /// <summary><see cref="DbTransaction"/> as SQLite's.</summary>
    /// <exception cref="InvalidOperationException">The tables are in PostgreSQL.</exception>
    public SqliteTransaction Transaction =>
        DbTransaction as SqliteTransaction ?? throw new InvalidOperationException("the tables are in PostgreSQL: use DbTransaction");

    /// <summary>Runs a statement, which is prepared once.</summary>
    /// <param name="sql">The statement, with $0, $1, … for the values.</param>
    /// <param name="values">The values.</param>
    /// <returns>How many rows it has changed.</returns>
    /// <exception cref="DbException">The statement is wrong, or breaks a rule of a table.</exception>
    public int Execute(string sql, params object?[] values) => _database.Execute(sql, values);

    /// <summary>The first value that a query gives.</summary>
    /// <param name="sql">The query, with $0, $1, … for the values.</param>
    /// <param name="values">The values.</param>
    /// <returns>The value as the database's driver reads it; null for NULL, and if there is no row.</returns>
    /// <exception cref="DbException">The query is wrong.</exception>
    public object? Ask(string sql, params object?[] values) => _database.Ask(sql, values) is var found and not DBNull ? found : null;
}
