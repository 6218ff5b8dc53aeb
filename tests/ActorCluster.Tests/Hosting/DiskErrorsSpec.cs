using ActorCluster.Backups;
using ActorCluster.Core.Raft;
using ActorCluster.Journal;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Snapshots;
using ActorCluster.Tests.ReadModels;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Xunit;

namespace ActorCluster.Tests.Node;

/// <summary>A disk that fails for a moment must not be taken for one that has lost its data.</summary>
public sealed class DiskErrorsSpec : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-");

    private string Database => Path.Combine(_folder.FullName, "test.db");

    /// <summary>How SQLite reports EIO.</summary>
    private static SqliteException FailedRead => new("database disk image is malformed", raw.SQLITE_CORRUPT);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_stops_over_an_event_file_reports_damage_and_names_it(bool exists)
    {
        await using var cluster = await StartOneAsync("");
        var file = new EventFile(new DiskFolder(_folder.FullName), [1], 8);
        File.WriteAllText(Path.Combine(_folder.FullName, exists ? file.Name : "other"), "12345678");
        var fault = new NodeFault(LogScope.Of(cluster.Nodes[0].System));

        fault.Report("an actor failed", Record.Exception(() => file.Read(0, 4)));

        Assert.Equal(NodeFailureKind.Damaged, fault.Failure?.Kind);
        Assert.Contains(file.Name, fault.Failure?.What);
    }

    [Fact]
    public void An_unreadable_sector_of_an_event_file_is_damage()
    {
        var folder = new Snapshots.SeededFolder("n1");
        using var part = new EventFilePart(folder, "new");
        part.AppendChunk("1234"u8);
        var file = part.Complete();

        folder.MakeUnreadable(file.Name, 0);

        Assert.False(file.Matches(folder.Open(file.Name)));
        Assert.Contains("is unreadable", Assert.Throws<DamagedFileException>(() => file.Read(0, 4)).Problem);
    }

    [Fact]
    public async Task Shared_data_and_the_SQL_plugin_ask_for_a_full_flush()
    {
        using var shared = new ActorCluster.Shared.SharedFile(Database);
        Assert.Equal(1, shared.Number("PRAGMA fullfsync"));

        await using var cluster = await StartOneAsync("journal.provider = \"SQLite.MS\"");
        await Eventually.HoldsAsync("the plugin's pooled connection has the setting", async () =>
        {
            await cluster.Nodes[0].Keys.PutAsync("k", "v");
            using var pooled = new SqliteConnection(cluster.Nodes[0].Settings.Journal.ConnectionString);
            pooled.Open();
            using var command = new SqliteCommand("PRAGMA fullfsync", pooled);
            return command.ExecuteScalar() is 1L;
        });
    }

    /// <summary>Linux answers EINVAL for /proc.</summary>
    [FactNeeding("unix")]
    public void A_file_system_that_cannot_flush_folders_is_tolerated() =>
        Assert.Null(Record.Exception(() => DiskFlush.FlushFolder(OperatingSystem.IsLinux() ? "/proc" : "/dev")));

    [Fact]
    public void A_failed_rename_leaves_no_new_file_and_removes_no_old_one()
    {
        var folder = new DiskFolder(_folder.FullName) { FlushFolder = _ => throw new IOException("the disk has failed") };
        folder.Create("old").Dispose();
        foreach (var name in new[] { "old", "new", "missing/new" })
        {
            using var part = new PartFile(folder, "part");
            Assert.ThrowsAny<IOException>(() => part.Publish(name));
        }

        Assert.Equal(["old"], folder.Names());
    }

    [Fact]
    public void Read_models_keep_their_rows_after_a_failed_read()
    {
        using var database = new SqliteDatabase(Database, []);
        database.Write(() => database.Execute("CREATE TABLE kept AS SELECT 7"));

        Assert.ThrowsAny<Exception>(() => database.Write(() => throw FailedRead));

        Assert.Equal(7L, database.Read(() => database.Ask("SELECT * FROM kept")));
    }

    [Fact]
    public void Damaged_read_models_are_put_aside()
    {
        var content = new string('x', 5000);
        File.WriteAllText(Database, content);
        using var database = new SqliteDatabase(Database, []);

        Assert.Throws<ProjectionException>(() => database.Write(() => { }));

        Assert.Equal(content, File.ReadAllText($"{Database}.damaged"));
        Assert.Equal(1L, database.Read(() => database.Ask("SELECT 1")));
    }

    [Fact]
    public void Undeclared_read_models_that_cannot_be_opened_are_kept()
    {
        using (var database = new SqliteDatabase(Database, []))
        {
            database.Write(() => database.Execute("CREATE TABLE kept AS SELECT 7"));
        }

        Directory.CreateDirectory($"{Database}-wal");

        TablesFile.Prepare(Database, isAnyDeclared: false, Akka.Event.NoLogger.Instance);

        Assert.True(File.Exists($"{Database}.undeclared"));
    }

    [FactNeeding("unix")]
    public async Task A_query_that_cannot_open_the_file_does_not_advise_to_delete_it()
    {
        using var bench = new ModelBench(null);
        var node = bench.Start("""m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""");
        await node.SettleAsync();
        File.Move(bench.File, $"{bench.File}.away");

        var problem = await node.WhyUnavailableAsync("select * from m");

        Assert.Contains("open files", problem);
        Assert.DoesNotContain("delete", problem);
    }

    [Fact]
    public void A_failed_read_of_a_whole_journal_is_no_damage()
    {
        using var journal = new SqliteJournalFile($"Data Source={Database}", null);
        var failure = Assert.Throws<SqliteException>(() => journal.Write(Enumerable.Range(0, 1).Select(EventRow (_) => throw FailedRead)));
        Assert.Equal(raw.SQLITE_IOERR, failure.SqliteErrorCode);
    }

    [FactNeeding("unix")]
    public void A_folder_that_cannot_be_looked_into_is_not_empty()
    {
        var loop = File.CreateSymbolicLink(Path.Combine(_folder.FullName, "loop"), "loop").FullName;
        Assert.Throws<IOException>(() => BackupRestore.Find(ModelBench.Read("") with { DataDirectory = Path.Combine(loop, "n1") }));
        Assert.Throws<IOException>(new DiskFolder(Path.Combine(loop, "snapshots")).Names);
    }

    [Fact]
    public async Task Snapshots_that_cannot_be_opened_do_not_call_for_a_repair()
    {
        await using var cluster = await StartOneAsync("snapshot.entries = 10, raft.compaction.tail-entries = 1");
        var node = cluster.Nodes[0];
        await Eventually.HoldsAsync("the log is shortened", async () =>
        {
            var isShortened = node.Replica.View.Member.Base.Value > 0;
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => node.Keys.PutAsync("k", "v")));
            return isShortened;
        });
        await cluster.KillAsync(node);
        var locked = _folder.GetFiles("*.snapshot", SearchOption.AllDirectories).Select(file => file.Open(FileMode.Open)).ToList();

        node = cluster.Start(node.Name);
        await node.WhenTerminated.WaitAsync(LocalCluster.Patience);

        Assert.Equal(NodeFailureKind.Broken, node.Failed?.Kind);
        locked.ForEach(file => file.Dispose());
        await cluster.StartNodesAsync([node.Name]);
    }

    [Fact]
    public async Task A_shared_write_that_reads_show_is_stored_once_the_disk_takes_it()
    {
        await using var cluster = await StartOneAsync("");
        var node = cluster.Nodes[0];
        await node.Shared.Counter("first").IncrementAsync();
        using var file = SqliteDatabase.Connect(Path.Combine(node.Settings.DataDirectory, "shared.db"), SqliteOpenMode.ReadWrite);
        Ask("CREATE TRIGGER failing BEFORE INSERT ON states BEGIN SELECT RAISE(ABORT, 'no room'); END");
        await Assert.ThrowsAsync<CommandFailedException>(() => node.Shared.Counter("c").IncrementAsync());
        await Eventually.HoldsAsync("it warns", Warns);

        Ask("DROP TRIGGER failing");

        await Eventually.HoldsAsync("it is stored", () => Ask("SELECT COUNT(*) FROM states") is 2L && !Warns());

        bool Warns() => node.Replica.Status().Warnings.Any(warning => warning.Contains("shared data cannot be written"));

        object? Ask(string sql)
        {
            using var command = new SqliteCommand(sql, file);
            return command.ExecuteScalar();
        }
    }

    [Fact, Long]
    public async Task A_leader_that_applies_nothing_warns_and_hands_over()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var leader = await cluster.LeaderAsync();
        var hasWarned = false;

        await Eventually.HoldsAsync("it has warned, and another member leads", () =>
        {
            // As if a read of an event file did not return.
            new NodeView.MachineWriter(leader.Replica.View).Machine = leader.Replica.View.Machine with { Applied = EntryId.Zero };
            hasWarned |= leader.Replica.Status().Warnings.Any(warning => warning.Contains("has applied nothing"));
            return hasWarned && leader.Replica.Status().Leader is { } now && now != leader.Name;
        });
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private Task<LocalCluster> StartOneAsync(string settings) =>
        LocalCluster.OpenAsync(_folder.CreateSubdirectory("data").FullName, [new("n1")], settings);
}
