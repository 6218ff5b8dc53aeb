using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using ActorCluster.ReadModels.Stores.Checksums;
using Akka.Event;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class ChecksumTests : IDisposable
{
    private const string Model = """
        m { topic = t, table = m, key = id, columns.id { path = "$.id", type = TEXT }, columns.note { path = "$.note", type = TEXT } }
        """;

    private const string Notes = "select id, trim(note) from m";

    private readonly ModelBench _bench = new(null);

    public static TheoryData<string> AllowedChanges { get; } =
    [
        "create table cities (name); insert into cities values ('Oslo')",
        "create index by_note on m (note)",
        "create view notes as select note from m",
        "reindex",
        "analyze",
        "vacuum",
        "pragma wal_checkpoint(truncate)",
    ];

    private string Database => _bench.File;

    private bool IsPutAside => File.Exists($"{Database}.damaged");

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    public async Task A_changed_value_is_not_served_and_the_table_is_rebuilt(int padding)
    {
        await FillAsync(padding);
        ChangeValue(Database);
        await AssertRefusedThenRebuiltAsync(Start());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_value_in_the_write_ahead_log_is_found(bool isCheckpointed)
    {
        Publish("a", "paid");
        var node = Start();
        await node.SettleAsync();
        ChangeValue($"{Database}-wal");
        if (isCheckpointed)
        {
            node.Dispose();
            node = Start();
        }

        await AssertRefusedThenRebuiltAsync(node);
    }

    [Fact]
    public async Task A_row_that_another_program_has_changed_is_damage()
    {
        await FillAsync();
        RunOutside("update m set note = 'open'");
        await AssertRefusedThenRebuiltAsync(Start());
    }

    [Theory]
    [InlineData("update m set note = 'open'")]
    [InlineData("insert into m values ('b', 'open')")]
    [InlineData("delete from m")]
    public async Task A_row_that_another_program_changes_while_the_node_runs_is_damage(string sql)
    {
        Publish("a", "paid");
        var node = Start();
        await node.SettleAsync();
        RunOutside(sql);
        await AssertRefusedThenRebuiltAsync(node);
    }

    [Fact]
    public async Task Zeros_over_a_value_and_its_checksum_are_damage()
    {
        await FillAsync();
        ChangeValue(Database, new byte["paid".Length + PageChecksums.Size]);
        await AssertRefusedThenRebuiltAsync(Start());
    }

    [Fact]
    public async Task Plain_SQLite_recovers_the_write_ahead_log_after_a_crash()
    {
        Publish("a", "paid");
        await Start().SettleAsync();
        var crashed = $"{Database}.crashed";
        File.Copy(Database, crashed);
        File.Copy($"{Database}-wal", $"{crashed}-wal");
        Assert.Equal("paid", RunOutside("select note from m", crashed));
        Assert.False(TablesCheck.IsDamaged(crashed));
    }

    [Fact]
    public async Task A_changed_value_is_not_handed_to_another_member()
    {
        await FillAsync();
        ChangeValue(Database);
        using var donor = new TableDonor(Database, TimeProvider.System);
        Assert.Contains("damaged", Assert.Throws<IOException>(() => donor.Read(new(1, Guid.NewGuid(), 0))).Message);
    }

    [Fact]
    public async Task A_rebuild_replaces_a_damaged_table_that_nobody_reads()
    {
        await FillAsync();
        ChangeValue(Database);
        var node = _bench.Start($"{Model}, m.columns.n.count = on");
        Assert.Equal("a paid 1", await node.SettledAsync("select id, note, n from m"));
    }

    [Fact]
    public async Task A_copy_of_a_running_node_has_checksums()
    {
        Publish("a", "paid");
        await Start().SettleAsync();
        var copy = $"{Database}.copy";
        TablesFile.Copy(Database, copy);
        Assert.False(TablesCheck.IsDamaged(copy));

        ChangeValue(copy);
        Assert.True(TablesCheck.IsDamaged(copy));
    }

    [Theory]
    [MemberData(nameof(AllowedChanges))]
    public async Task Other_programs_may_change_everything_but_the_rows(string sql)
    {
        await FillAsync();
        using (var node = Start())
        {
            // The other program reuses this page, with its checksum.
            node.Execute("create table freed (a); drop table freed");
        }

        RunOutside(sql);
        Publish("b", "open");
        Assert.Equal("a paid; b open", await Start().SettledAsync(Notes));
        Assert.False(IsPutAside);
    }

    [Theory]
    [MemberData(nameof(AllowedChanges))]
    public async Task An_allowed_change_fails_no_query_and_leaves_the_rows_protected(string sql)
    {
        Publish("a", "paid");
        using (var node = Start())
        {
            await node.SettleAsync();
            RunOutside(sql);
            Assert.Equal("a paid", await node.RowsAsync(Notes));
        }

        Assert.False(TablesCheck.IsDamaged(Database));
        RunOutside("update m set note = 'open'");
        await AssertRefusedThenRebuiltAsync(Start());
    }

    [Theory]
    [MemberData(nameof(AllowedChanges))]
    public async Task An_allowed_change_does_not_stop_a_running_read_model(string sql)
    {
        Publish("a", "paid");
        var node = Start();
        await node.SettleAsync();
        RunOutside(sql);
        Assert.Equal(1L, node.Parts.Store.Use(database => database.Ask("select count(*) from m")));
        Publish("b", "open");
        Assert.Equal("a paid; b open", await node.SettledAsync(Notes));
        Assert.False(IsPutAside);
    }

    [Fact]
    public async Task A_vacuum_is_no_damage_while_a_reader_keeps_it_in_the_write_ahead_log()
    {
        Publish("a", "paid");
        using (var node = Start())
        {
            await node.SettleAsync();
            using var reader = SqliteDatabase.Connect(Database, SqliteOpenMode.ReadOnly);
            using var hold = new SqliteCommand("begin; select * from m", reader);
            hold.ExecuteNonQuery();
            RunOutside("vacuum");
            Assert.Contains("Repeat the query later", await node.WhyUnavailableAsync(Notes));
            reader.Close();
            Assert.Equal("a paid", await node.RowsAsync(Notes));
        }

        Assert.Equal("a paid", await Start().SettledAsync(Notes));
        Assert.False(IsPutAside);
    }

    [Fact]
    public async Task A_covering_index_is_not_taken_for_the_rows_of_a_table_without_row_IDs()
    {
        using (var node = Start())
        {
            await node.SettleAsync();
            node.Execute("create table pairs (k primary key, v) without rowid; insert into pairs values (1, 2)");
            node.Execute("insert into _tables values ('pairs', 'm')");
        }

        RunOutside("create index by_v on pairs (v)");
        Assert.False(TablesCheck.IsDamaged(Database));
        RunOutside("update pairs set v = 3");
        Assert.True(TablesCheck.IsDamaged(Database));
    }

    [Fact]
    public void A_rebuild_reads_a_table_that_another_program_has_changed_at_its_second_try()
    {
        using var store = new SqliteStore(Database, []);
        store.Use(live => live.Execute("create table cities (name); insert into cities values ('Oslo')"));
        RunOutside("update cities set name = 'Rome'");
        using var next = store.TryClaim("m", Lane.Next);
        object? name = null;
        void ReadCity() => next.Write(() => next.Lend(mayCreate: false, _ => name = next.Ask("select name from cities")));
        Assert.Throws<SqliteException>(ReadCity);
        ReadCity();
        Assert.Equal("Rome", name);
    }

    [Fact]
    public async Task A_file_of_an_earlier_release_gets_checksums_and_keeps_its_row_IDs()
    {
        RunOutside("create table cities (name); insert into cities (rowid, name) values (7, 'Oslo')");
        Publish("a", "paid");
        using (var earlier = _bench.Start(Model))
        {
            await earlier.SettleAsync();
        }

        Assert.False(PageChecksums.AreReservedIn(Database));
        using (var upgraded = Start())
        {
            Assert.Equal("7 Oslo", await upgraded.SettledAsync("select rowid, name from cities"));
        }

        ChangeValue(Database);
        await AssertRefusedThenRebuiltAsync(Start());
    }

    [Fact]
    public async Task Rows_that_an_earlier_release_has_written_meanwhile_stay()
    {
        await FillAsync();
        RunOutside("delete from _controls where name <> 'm'; update m set note = 'paid twice'");
        using (var node = Start())
        {
            Assert.Equal("a paid twice", await node.SettledAsync(Notes));
        }

        ChangeValue(Database);
        Assert.True(TablesCheck.IsDamaged(Database));
    }

    /// <summary>A transaction that outgrows the cache writes frames early, overwrites them, and reads them back.</summary>
    [Fact]
    public void Large_transactions_and_rollbacks_are_no_damage()
    {
        var random = new Random(1);
        using var database = new SqliteDatabase(Database, []);
        database.Write(() => database.Execute("pragma cache_size = 10; create table rows (id integer primary key, data)"));
        for (var round = 0; round < 20; round++)
        {
            database.Write(() =>
            {
                for (var part = 0; part < 4; part++)
                {
                    database.Execute("savepoint part");
                    for (var row = 0; row < 50; row++)
                    {
                        database.Execute("replace into rows values ($0, zeroblob($1))", random.Next(300), random.Next(20_000));
                    }

                    database.Execute(random.Next(2) == 0 ? "rollback to part" : "release part");
                }
            });
            using var reader = SqliteDatabase.Connect(Database, SqliteOpenMode.ReadOnly);
            using var check = new SqliteCommand("pragma integrity_check", reader);
            Assert.Equal("ok", check.ExecuteScalar());
        }
    }

    public void Dispose() => _bench.Dispose();

    private static void ChangeValue(string path, byte[]? replacement = null)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        file.Position = bytes.AsSpan().LastIndexOf("paid"u8);
        file.Write(replacement ?? "said"u8);
    }

    private void Publish(string id, string note) => _bench.Publish("x", $"{{'id':'{id}','note':'{note}'}}");

    private SteppedNode Start()
    {
        TablesFile.Prepare(Database, isAnyDeclared: true, NoLogger.Instance);
        return _bench.Start(Model);
    }

    private async Task FillAsync(int padding = 0)
    {
        Publish("a", $"{new string(' ', padding)}paid{new string(' ', padding)}");
        using var node = Start();
        await node.SettleAsync();
    }

    private async Task AssertRefusedThenRebuiltAsync(SteppedNode node)
    {
        await node.SettleAsync();
        Assert.Contains("damaged", await node.WhyUnavailableAsync(Notes));
        await node.StepUntilAsync(() => IsPutAside);
        Assert.Equal("a paid", await node.SettledAsync(Notes));
    }

    private object? RunOutside(string sql, string? file = null)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = file ?? Database, Pooling = false };
        using var connection = new SqliteConnection(settings.ToString());
        connection.Open();
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    }
}
