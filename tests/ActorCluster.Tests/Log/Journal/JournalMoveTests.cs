using ActorCluster.Hocon;
using ActorCluster.Journal;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Persistence;
using Xunit;

namespace ActorCluster.Tests.Journal;

[Collection(PostgresCollection.Name)]
public sealed class JournalMoveTests(PostgresServer server) : IDisposable
{
    private const string Segments = "";
    private const string Sqlite = "database = sqlite";

    private readonly string _data = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    private int _starts;

    private string Database => Path.Combine(_data, "n1", "journal.db");

    private string Folder => Path.Combine(_data, "n1", "journal");

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [FactNeeding("postgres"), Long]
    public async Task A_node_keeps_its_log_and_registers_through_each_change_of_the_journal()
    {
        const string plugin = "provider = \"SQLite.MS\"";
        var database = server.NewDatabase();
        var inServer = $"database = postgresql, connection-string = \"{database}\"";
        var back = $"earlier-connection-string = \"{database}\"";
        foreach (var journal in new[] { Segments, plugin, Segments, inServer, back, Sqlite, inServer, back, Segments })
        {
            Assert.Null(await RunAsync(journal));
            Assert.Equal(journal is plugin or Sqlite, File.Exists(Database));
            Assert.Equal(journal == Segments || journal == back, Directory.Exists(Folder));
        }

        Assert.Equal(0L, PostgresServer.Query(database, "SELECT count(*) FROM journal_n1"));
    }

    [FactNeeding("postgres"), Long]
    public async Task A_wrong_journal_setting_can_be_changed_back()
    {
        var inServer = $"database = postgresql, connection-string = \"{server.NewDatabase()}\"";
        await RunAsync(inServer);

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => RunAsync(Segments));
        Assert.Contains("change it back", refusal.Message);
        Assert.Null(await RunAsync(inServer));

        foreach (var wrong in new[] { Sqlite, $"database = postgresql, connection-string = \"{server.NewDatabase()}\"" })
        {
            var node = ClusterNode.Start(ConfigOf(wrong), new("n1"));
            await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
            Assert.Contains("change it back", node.Failed?.What);
            Assert.Null(await RunAsync(inServer));
        }
    }

    [Fact]
    public async Task A_move_that_was_killed_goes_on_and_two_different_journals_are_refused()
    {
        await RunAsync(Sqlite);
        var earlier = await File.ReadAllBytesAsync(Database);
        List<string> lines = [];

        // Killed before the old file was deleted, and then again while the log was copied.
        for (var kills = 0; kills < 2; kills++)
        {
            new JournalMove(NodeSettings.Read(ConfigOf(Segments), new("n1")), lines.Add).Run();
            await File.WriteAllBytesAsync(Database, earlier);
        }

        File.Delete(Path.Combine(_data, "n1", JournalMark.Name));
        Directory.Move(Folder, $"{Folder}.part");
        DamagedSegment.Truncate($"{Folder}.part", "start 1");

        Assert.Null(await RunAsync(Segments));
        Assert.Single(lines, line => line.StartsWith("Moving the journal of 'raft'"));
        Assert.Equal(Folder, Assert.Single(Directory.GetFileSystemEntries(Path.GetDirectoryName(Folder)!, "journal*")));

        await File.WriteAllBytesAsync(Database, earlier);
        Assert.Contains("two different journals", (await Assert.ThrowsAsync<SettingsException>(() => RunAsync(Segments))).Message);
        Assert.True(File.Exists(Database));
    }

    /// <summary>The registers and a sleeping space may not be written for months after a move.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void A_moved_journal_notices_damage_before_its_first_write(long first)
    {
        using var segments = new StoredSegments(NodeSettings.Read(ConfigOf(Segments), new("n1")));
        segments.Write(SegmentLogs.DefaultId, [new EventRow(first, [.. "moved"u8], "m", 1, null, 0)]);

        DamagedSegment.FlipABit(Folder, "moved");

        Assert.Equal(first, new JournalScan(DiskJournalFolder.OfLog(Path.Combine(_data, "n1"))).Damage?.FirstLost);
    }

    [Fact]
    public async Task A_node_that_cannot_write_the_new_journal_runs_on_the_old_one_and_moves_later()
    {
        await RunAsync(Sqlite);
        await File.WriteAllTextAsync($"{Folder}.part", "in the way");

        Assert.Contains("could not be moved", await RunAsync(Segments));

        File.Delete($"{Folder}.part");
        Assert.Null(await RunAsync(Segments));
    }

    [Fact]
    public async Task An_applications_own_persistent_actors_keep_their_events()
    {
        foreach (var journal in new[] { Sqlite, Segments, Segments })
        {
            await RunAsync(journal, async node => Assert.Equal(_starts, await node.System.ActorOf<Counter>().Ask<long>("count")));
        }

        Assert.DoesNotContain("start 1", await File.ReadAllTextAsync(Database), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_leaves_an_applications_file_even_if_the_move_was_killed_before_its_purge()
    {
        await RunAsync(Sqlite, async node =>
        {
            await node.Topics.PublishAsync("t", [new Core.Events.NewEvent("", "", Enumerable.Repeat((byte)'7', 50_000).ToArray())]);
            await node.System.ActorOf<Counter>().Ask<long>("count");
        });
        using (var source = new StoredSqlite(Database))
        {
            using var target = new StoredSegments(NodeSettings.Read(ConfigOf(Segments), new("n1")));
            source.Ids().ToList().ForEach(id => target.Write(id, source.Read(id)));
            source.Delete(source.Ids());
        }

        Assert.Contains(new string('7', 100), await File.ReadAllTextAsync(Database), StringComparison.Ordinal);
        Assert.Null(await RunAsync(Segments, async node => Assert.Equal(2, await node.System.ActorOf<Counter>().Ask<long>("count"))));
        Assert.DoesNotContain(new string('7', 100), await File.ReadAllTextAsync(Database), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_applications_new_file_is_private_and_its_event_adapters_apply()
    {
        var adapter = $$"""
            akka.persistence.journal.actorcluster {
              event-adapters.upper = "{{typeof(UpperCase).AssemblyQualifiedName}}"
              event-adapter-bindings { "System.String" = upper }
            }
            """;
        var node = ClusterNode.Start(HoconFile.Parse(adapter).WithFallback(ConfigOf(Segments)), new("n1"));
        await node.System.ActorOf<Counter>().Ask<long>("adapted");
        await node.StopAsync();

        Assert.Contains("ADAPTED", await File.ReadAllTextAsync(Database), StringComparison.Ordinal);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(Database) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    private Akka.Configuration.Config ConfigOf(string journal) => HoconFile.Parse($$"""
        actorcluster {
          data-directory = {{HoconWriter.Quote(_data)}}
          members.n1 { client = "127.0.0.1:1", http = "127.0.0.1:2", remoting = "127.0.0.1:{{LocalCluster.FreePorts(1)[0]}}" }
          journal { {{journal}} }
        }
        akka.loggers = []
        akka.stdout-loglevel = OFF
        """);

    /// <summary>Checks the writes of all earlier starts, and adds some.</summary>
    /// <returns>The node's warning about the move.</returns>
    private async Task<string?> RunAsync(string journal, Func<ClusterNode, Task>? more = null)
    {
        var node = ClusterNode.Start(ConfigOf(journal), new("n1"));
        try
        {
            await node.WhenServing.WaitAsync(LocalCluster.Patience);
            Assert.Equal(_starts, (await node.Registers.GetAsync("starts")).Value?.Length ?? 0);
            Assert.Equal(++_starts, (await node.Replica.CatchUpAsync(Consistency.Linearizable, default)).Revision);
            Assert.Null((await node.Registers.SetAsync("starts", new byte[_starts])).Failure);
            await node.Keys.PutAsync("k", $"start {_starts}");
            await (more?.Invoke(node) ?? Task.CompletedTask);
            return node.Replica.Setup.StartWarnings.SingleOrDefault();
        }
        finally
        {
            await node.StopAsync();
        }
    }

    public sealed class UpperCase : Akka.Persistence.Journal.IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => $"{evt}".ToUpperInvariant();
    }

    private sealed class Counter : ReceivePersistentActor
    {
        public Counter() => Command<string>(text => Persist(text, _ => Sender.Tell(LastSequenceNr)));

        public override string PersistenceId => "counter";
    }
}
