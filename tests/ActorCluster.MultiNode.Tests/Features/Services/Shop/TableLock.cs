using Npgsql;

namespace ActorCluster.MultiNode.Tests.Services.Shop;

/// <summary>Blocks writes to the orders' table, so that its owner stops in the middle of a transaction.</summary>
internal sealed class TableLock : IDisposable
{
    private readonly string _database;
    private readonly NpgsqlConnection _connection;

    public TableLock(string database)
    {
        _database = database;
        _connection = new(database);
        _connection.Open();
        using var command = new NpgsqlCommand("""BEGIN; LOCK TABLE "Orders" IN EXCLUSIVE MODE""", _connection);
        command.ExecuteNonQuery();
    }

    /// <returns>The application name of the session that waits.</returns>
    public Task<string> WhenBlockingAsync() => Eventually.GetAsync("the table's owner waits for the lock", () => Task.FromResult(
        (string?)PostgresServer.Query(_database, "SELECT application_name FROM pg_stat_activity WHERE wait_event = 'relation'")));

    /// <summary>The connection is not pooled, so closing it ends its transaction.</summary>
    public void Dispose() => _connection.Dispose();
}
