using ActorCluster.Core.Shared;
using ActorCluster.Shared;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.Shared;

public sealed class SharedFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    private string Database => Path.Combine(_folder, "shared.db");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Only_an_orderly_stop_keeps_the_identity()
    {
        using var file = new SharedFile(Database);
        var first = file.Begin();
        file.End();
        Assert.Equal(first with { Start = 2 }, file.Begin());
        Assert.NotEqual(first.Replica, file.Begin().Replica);
    }

    [Fact]
    public void A_process_that_has_not_begun_leaves_the_mark_of_a_crash()
    {
        using var file = new SharedFile(Database);
        var first = file.Begin();
        Execute("PRAGMA user_version = -1");
        file.End();
        Assert.NotEqual(first.Replica, file.Begin().Replica);
    }

    [Fact]
    public void A_row_of_an_earlier_release_is_read_and_a_changed_row_is_refused()
    {
        var ten = CounterState.Zero.Add(new Writer(new ReplicaId(1), 1), 10)!;
        Execute("CREATE TABLE states (key TEXT NOT NULL PRIMARY KEY, state BLOB NOT NULL) WITHOUT ROWID");
        Execute($"INSERT INTO states VALUES ('old', x'{Convert.ToHexString(ten.ToBytes())}')");
        using var file = new SharedFile(Database);
        file.Write([new("new", CounterState.Zero)]);
        Assert.Equal(ten, file.Read()["old"]);

        Execute($"UPDATE states SET state = x'{Convert.ToHexString(ten.ToBytes())}'");
        Assert.Throws<FormatException>(file.Read);
    }

    [Fact]
    public void A_page_that_has_lost_a_row_is_refused()
    {
        using (var written = new SharedFile(Database))
        {
            written.Write([new("a", CounterState.Zero), new("b", CounterState.Zero)]);
        }

        const int CellCountOfThirdPage = (2 * 4096) + 4;
        var bytes = File.ReadAllBytes(Database);
        Assert.Equal(2, bytes[CellCountOfThirdPage]--);
        File.WriteAllBytes(Database, bytes);
        using var file = new SharedFile(Database);
        Assert.Throws<SqliteException>(() => file.Begin());
    }

    private void Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=False");
        connection.Open();
        using var command = new SqliteCommand(sql, connection);
        command.ExecuteNonQuery();
    }
}
