using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Serialization;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Xunit;
using static ActorCluster.Tests.Journal.JournalDriver;

namespace ActorCluster.Tests.Journal;

/// <summary>What ActorCluster's own journal plugin does with its file.</summary>
public sealed class SqliteJournalSpec : FolderTestKit
{
    private readonly JournalDriver _journal;

    public SqliteJournalSpec()
        : base(Config) => _journal = Driver();

    private string File => Path.Combine(Folder, "journal.db");

    /// <summary>Earlier ones can damage a write-ahead log that one connection moves into the database while another one commits.</summary>
    [Fact]
    public void SQLite_is_new_enough()
    {
        using var connection = new SqliteConnection("Data Source=:memory:");

        Assert.True(raw.sqlite3_libversion_number() >= 3_051_003, connection.ServerVersion);
    }

    [Fact]
    public void Writes_that_arrive_during_a_commit_share_the_next_one()
    {
        _journal.Write(Apart(Id, 1, "first"));
        var drivers = Enumerable.Range(0, 20).Select(_ => Driver()).ToList();
        var before = WriteAheadLog.Commits(File);
        using (var other = Lock())
        {
            drivers.ForEach(driver => driver.Send(Apart($"id-{drivers.IndexOf(driver)}", 1, "event")));
        }

        drivers.ForEach(driver => Assert.Equal(["1 stored"], driver.Outcome(Apart(Id, 1, "event"))));

        // The first may have been alone, while the others were still on their way.
        Assert.InRange(WriteAheadLog.Commits(File) - before, 1, 2);
    }

    /// <summary>Whoever waited was told that it failed: it must not be there afterwards.</summary>
    [Fact, Long]
    public void A_write_that_was_given_up_before_its_turn_is_not_stored()
    {
        _journal.Write(Apart(Id, 1, "e1"));
        using (var other = Lock())
        {
            Assert.Equal(["2 failed"], _journal.Write(Apart(Id, 2, "given up")));
        }

        Assert.Equal("1=e1, highest 1", _journal.Shown());
        Assert.Equal(["2 stored"], _journal.Write(Apart(Id, 2, "e2")));
        Assert.Equal("1=e1 2=e2, highest 2", _journal.Shown());
    }

    [Fact]
    public void A_file_that_is_no_database_is_named_so_and_used_once_it_is_one()
    {
        System.IO.File.WriteAllText(File, new string('x', 10_000));

        var failure = Assert.Throws<InvalidOperationException>(() => _journal.Shown());
        Assert.Equal(raw.SQLITE_NOTADB, Assert.IsType<SqliteException>(failure.InnerException).SqliteErrorCode);
        Assert.Equal(["1 failed"], _journal.Write(Apart(Id, 1, "e1")));

        System.IO.File.Delete(File);
        Assert.Equal(["1 stored"], _journal.Write(Apart(Id, 1, "e1")));
    }

    [Fact]
    public void A_plugin_without_a_file_says_so_to_all_that_ask()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => Driver("akka.persistence.journal.nowhere").Shown());

        Assert.Contains("connection-string", Assert.IsType<ConfigurationException>(failure.InnerException).Message);
    }

    [Fact]
    public void A_file_whose_folder_is_missing_is_named()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => Driver("akka.persistence.journal.no-folder").Shown());

        Assert.Contains(Path.GetFullPath("/no/such/folder/journal.db"), Assert.IsType<SqliteException>(failure.InnerException).Message);
    }

    /// <summary>It ends with its connection, which an error must not close.</summary>
    [Theory]
    [InlineData("in-memory")]
    [InlineData("in-shared-memory")]
    public void A_database_in_memory_keeps_what_it_has_after_an_error(string plugin)
    {
        var journal = Driver($"akka.persistence.journal.{plugin}");
        journal.Write(Apart(Id, 1, "e1"));

        Assert.Equal(["2 failed", "1 failed"], journal.Write([.. Apart(Id, 2, "undone"), .. Apart(Id, 1, "in the way")]));
        Assert.Equal("1=e1, highest 1", journal.Shown());
        Assert.Equal(["2 stored"], journal.Write(Apart(Id, 2, "e2")));
        Assert.Equal("1=e1 2=e2, highest 2", journal.Shown());
    }

    [Fact]
    public void The_log_is_moved_into_the_database_and_begins_anew()
    {
        for (var i = 1; i <= 40; i++)
        {
            _journal.Write(Apart(Id, i, new string('x', 1 << 20)));
        }

        Assert.InRange(new FileInfo(File + "-wal").Length, 1, 20 << 20);
        Assert.Equal(40, _journal.Replay().Events.Count);
    }

    [Fact]
    public void The_plugins_dispatcher_does_its_work()
    {
        _journal.Write(Apart(Id, 1, new Somewhere()));

        Assert.StartsWith("journal-thread", Somewhere.Thread);
    }

    private static Config Config(string folder) => JournalPlugins.Config(JournalPlugin.BuiltIn, $"{folder}/journal.db", more: """
            plugin-dispatcher = journal-thread
            circuit-breaker.call-timeout = 6s
            """)
        .WithFallback("""
            akka.persistence.journal {
              nowhere.class = "ActorCluster.Journal.SqliteJournal, ActorCluster"
              no-folder { class = "ActorCluster.Journal.SqliteJournal, ActorCluster", connection-string = "Data Source=/no/such/folder/journal.db" }
              in-memory { class = "ActorCluster.Journal.SqliteJournal, ActorCluster", connection-string = "Data Source=:memory:" }
              in-shared-memory { class = "ActorCluster.Journal.SqliteJournal, ActorCluster", connection-string = "Data Source=shared;Mode=Memory;Cache=Shared" }
            }
            journal-thread { type = ForkJoinDispatcher, dedicated-thread-pool.thread-count = 1 }
            akka.actor {
              serializers.somewhere = "ActorCluster.Tests.Journal.SqliteJournalSpec+SomewhereSerializer, ActorCluster.Tests"
              serialization-bindings { "ActorCluster.Tests.Journal.SqliteJournalSpec+Somewhere, ActorCluster.Tests" = somewhere }
            }
            """);

    private JournalDriver Driver(string plugin = JournalPlugins.Path) =>
        new(Persistence.Instance.Apply(Sys).JournalFor(plugin), CreateTestProbe());

    /// <summary>Keeps all others from writing until it is disposed.</summary>
    private SqliteConnection Lock()
    {
        var connection = new SqliteConnection($"Data Source={File};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "BEGIN IMMEDIATE";
        command.ExecuteNonQuery();
        return connection;
    }

    public sealed class Somewhere
    {
        public static string? Thread { get; set; }
    }

    /// <summary>Remembers on which thread it was asked.</summary>
    public sealed class SomewhereSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 90_210;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj)
        {
            Somewhere.Thread = Thread.CurrentThread.Name;
            return [1];
        }

        public override object FromBinary(byte[] bytes, Type type) => new Somewhere();
    }
}
