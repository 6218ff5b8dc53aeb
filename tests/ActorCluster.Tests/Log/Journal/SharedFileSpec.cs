using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.TestKit.Xunit2;
using Microsoft.Data.Sqlite;
using Xunit;
using static ActorCluster.Tests.Journal.JournalDriver;

namespace ActorCluster.Tests.Journal;

/// <summary>Either plugin goes on with the other's file.</summary>
public sealed class SharedFileSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    private string File => Path.Combine(_folder, "journal.db");

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(JournalPlugin.BuiltIn, JournalPlugin.Sql)]
    [InlineData(JournalPlugin.Sql, JournalPlugin.BuiltIn)]
    public async Task What_one_has_written_and_deleted_the_other_reads_and_continues(JournalPlugin first, JournalPlugin second)
    {
        await UseAsync(first, journal =>
        {
            journal.Write(Apart(Id, 1, "e1", "e2", new Tagged("e3", ["red"])));
            journal.Delete(1);
            journal.Write(Apart("b", 1, "gone"));
            journal.Delete(1, "b");
        });
        await UseAsync(second, journal =>
        {
            Assert.Equal("2=e2 3=e3, highest 3", journal.Shown());
            Assert.Equal("highest 1", journal.Shown("b"));
            Assert.Equal(["3 failed"], journal.Write(Apart(Id, 3, "in the way")));
            journal.Write(Apart(Id, 4, "e4"));
            journal.Delete(2);
        });
        await UseAsync(first, journal => Assert.Equal("3=e3 4=e4, highest 4", journal.Shown()));
    }

    [Fact]
    public async Task Both_write_the_same_tables_and_rows()
    {
        var (ours, theirs) = (await ContentsAsync(JournalPlugin.BuiltIn), await ContentsAsync(JournalPlugin.Sql));

        Assert.Equal(theirs.Where(row => row is not ("journal|0|created" or "journal|0|sequence_number")), ours);
    }

    private async Task<List<string>> ContentsAsync(JournalPlugin plugin)
    {
        System.IO.File.Delete(File);
        await UseAsync(plugin, journal =>
        {
            journal.Write([.. Apart(Id, 1, "e1", new Tagged("e2", ["red", "blue"]), 3, "e4", "e5"), Together(Id, 6, "e6", "e7")]);
            journal.Write(Apart("b", 1, "e1", new Tagged("e2", ["red"])));
            journal.Delete(3);
            journal.Delete(long.MaxValue, "b");
            journal.Write(Apart("c", 1, "after the newest was deleted"));
        });
        using var connection = new SqliteConnection($"Data Source={File};Pooling=False");
        connection.Open();
        return
        [
            .. Rows(connection, """
                SELECT m.name, p.* FROM sqlite_master m JOIN pragma_table_info(m.name) p WHERE m.name IN ('journal', 'tags') ORDER BY 1, 2
                """),
            .. Rows(connection, """
                SELECT m.name, l."unique", (SELECT group_concat(name) FROM pragma_index_info(l.name))
                FROM sqlite_master m, pragma_index_list(m.name) l WHERE m.type = 'table' ORDER BY 1, 3
                """),
            .. Rows(connection, """
                SELECT ordering, deleted, persistence_id, sequence_number, hex(message), manifest, identifier, length(writer_uuid) > 0,
                typeof(created), typeof(deleted), typeof(message) FROM journal ORDER BY ordering
                """),
            .. Rows(connection, "SELECT ordering_id, tag, sequence_nr, persistence_id FROM tags ORDER BY 1, 2"),
        ];
    }

    private static IEnumerable<string> Rows(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        using var rows = command.ExecuteReader();
        while (rows.Read())
        {
            yield return string.Join('|', Enumerable.Range(0, rows.FieldCount).Select(column => rows.GetValue(column)));
        }
    }

    private async Task UseAsync(JournalPlugin plugin, Action<JournalDriver> use)
    {
        var kit = new TestKit(JournalPlugins.Config(plugin, File));
        use(new JournalDriver(Persistence.Instance.Apply(kit.Sys).JournalFor(JournalPlugins.Path), kit.CreateTestProbe()));
        await kit.Sys.Terminate();
        SqliteConnection.ClearAllPools();
    }
}
