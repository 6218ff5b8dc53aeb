using System.Data.Common;
using ActorCluster.Journal.Segments;

namespace ActorCluster.Journal.Moving;

/// <summary>A table of Akka.Persistence.Sql in SQLite or PostgreSQL.</summary>
/// <param name="connect">Opens a connection to a database that has the table.</param>
/// <param name="table">The table's name.</param>
/// <param name="place">Names it in messages.</param>
internal class StoredTable(Func<DbConnection> connect, string table, string place) : IStoredJournal
{
    private DbConnection? _connection;

    public string Place => place;

    protected DbConnection Connection => _connection ??= connect();

    public IReadOnlyList<string> Ids() => IdsWhere("NOT deleted").FindAll(SegmentLogs.IsOfNode);

    public IEnumerable<EventRow> Read(string persistenceId)
    {
        using var command = Command(
            $"""
            SELECT sequence_number, message, manifest, identifier FROM "{table}" WHERE persistence_id = @p0
              AND sequence_number >= (SELECT MIN(sequence_number) FROM "{table}" WHERE persistence_id = @p0 AND NOT deleted)
            ORDER BY sequence_number
            """,
            persistenceId);
        using var rows = command.ExecuteReader();
        while (rows.Read())
        {
            // Damage can change a column's type. The event's serializer then refuses it.
            yield return new(rows.GetInt64(0), rows[1] as byte[] ?? [], $"{rows[2]}", rows.IsDBNull(3) ? 0 : rows.GetInt64(3), null, 0);
        }
    }

    public void Write(string persistenceId, IEnumerable<EventRow> rows)
    {
        using var transaction = Connection.BeginTransaction();
        DeleteRows(persistenceId);
        var writer = $"{Guid.NewGuid()}";
        foreach (var row in rows)
        {
            Run(
                $"""
                INSERT INTO "{table}" (created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
                VALUES (@p0, FALSE, @p1, @p2, @p3, @p4, @p5, @p6)
                """,
                [DateTime.UtcNow.Ticks, persistenceId, row.SequenceNr, row.Message, row.Manifest, (int)row.SerializerId, writer]);
        }

        transaction.Commit();
    }

    public virtual void Delete(IReadOnlyList<string> persistenceIds)
    {
        foreach (var id in persistenceIds)
        {
            DeleteRows(id);
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }

    protected virtual List<string> IdsWhere(string condition) =>
        Texts($"SELECT DISTINCT persistence_id FROM \"{table}\" WHERE {condition}");

    /// <summary>Runs a query, and returns its first column.</summary>
    protected List<string> Texts(string sql)
    {
        using var command = Command(sql);
        using var rows = command.ExecuteReader();
        return [.. rows.Cast<DbDataRecord>().Select(row => $"{row[0]}")];
    }

    protected void Run(string sql, params object[] values)
    {
        using var command = Command(sql, values);
        command.ExecuteNonQuery();
    }

    private void DeleteRows(string persistenceId) => Run($"DELETE FROM \"{table}\" WHERE persistence_id = @p0", persistenceId);

    private DbCommand Command(string sql, params object[] values)
    {
        var command = Connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (i, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = $"@p{i}";
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command;
    }
}
