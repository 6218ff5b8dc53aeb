using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Data.Sqlite;
using Xunit;
using static ActorCluster.Tests.Journal.JournalDriver;

namespace ActorCluster.Tests.Journal;

/// <summary>What Akka.Persistence asks of a journal, of ActorCluster's own plugin and of Akka.Persistence.Sql alike.</summary>
public abstract class JournalProtocolSpec : FolderTestKit
{
    private readonly JournalPlugin _plugin;
    private readonly JournalDriver _journal;

    protected JournalProtocolSpec(JournalPlugin plugin)
        : base(folder => Config(plugin, folder))
    {
        _plugin = plugin;
        _journal = Driver(JournalPlugins.Path);
    }

    [Theory]
    [InlineData(0, long.MaxValue, long.MaxValue, "1=e1 2=e2 3=e3 4=e4 5=e5, highest 5")]
    [InlineData(3, long.MaxValue, long.MaxValue, "3=e3 4=e4 5=e5, highest 5")]
    [InlineData(1, 3, long.MaxValue, "1=e1 2=e2 3=e3, highest 5")]
    [InlineData(1, long.MaxValue, 3, "1=e1 2=e2 3=e3, highest 5")]
    [InlineData(2, 5, 2, "2=e2 3=e3, highest 5")]
    [InlineData(2, 2, long.MaxValue, "2=e2, highest 5")]
    [InlineData(2, 4, 0, "highest 5")]
    [InlineData(3, 2, long.MaxValue, "highest 5")]
    public void A_replay_keeps_to_its_bounds(long from, long to, long max, string expected)
    {
        var outcome = _journal.Write([.. Apart(Id, 1, "e1", "e2", "e3"), Together(Id, 4, "e4", "e5")]);
        Assert.Equal(["1 stored", "2 stored", "3 stored", "4 stored", "5 stored"], outcome);

        Assert.Equal(expected, _journal.Shown(Id, from, to, max));
    }

    [Fact]
    public void Each_persistence_id_has_its_own_events()
    {
        for (var id = 0; id < 50; id++)
        {
            _journal.Write(Apart($"id-{id}", 1, $"{id}.1", $"{id}.2"));
        }

        Assert.All(Enumerable.Range(0, 50), id => Assert.Equal($"1={id}.1 2={id}.2, highest 2", _journal.Shown($"id-{id}")));
        Assert.Equal("highest 0", _journal.Shown("nobody"));
    }

    [Fact]
    public void Deleted_events_stay_away_and_their_numbers_are_not_given_again()
    {
        _journal.Write(Apart(Id, 1, "e1", "e2", "e3", "e4", "e5"));
        _journal.Write(Apart("b", 1, "other"));

        _journal.Delete(3);
        Assert.Equal("4=e4 5=e5, highest 5", _journal.Shown());
        _journal.Delete(long.MaxValue);
        Assert.Equal("highest 5", _journal.Shown());
        _journal.Delete(long.MaxValue);
        _journal.Write(Apart(Id, 6, "e6"));
        Assert.Equal("6=e6, highest 6", _journal.Shown());
        _journal.Delete(5);
        Assert.Equal("6=e6, highest 6", _journal.Shown());
        Assert.Equal("1=other, highest 1", _journal.Shown("b"));
    }

    [Fact]
    public void An_event_that_cannot_be_serialized_is_rejected_with_those_of_its_atomic_write_alone()
    {
        var outcome = _journal.Write(
            [.. Apart(Id, 1, "e1", new Unserializable(), "e3"), Together(Id, 4, "e4", new Unserializable()), .. Apart(Id, 6, "e6")]);

        Assert.Equal(["1 stored", "2 rejected", "3 stored", "4 rejected", "5 rejected", "6 stored"], outcome);
        Assert.Equal("1=e1 3=e3 6=e6, highest 6", _journal.Shown());
        Assert.Equal(["7 rejected"], _journal.Write(Apart(Id, 7, new Unserializable())));
    }

    [Fact]
    public void A_write_that_fails_leaves_nothing_and_later_ones_succeed()
    {
        _journal.Write(Apart(Id, 1, "e1", "e2"));

        Assert.Equal(["3 failed", "2 failed"], _journal.Write([.. Apart(Id, 3, "e3"), .. Apart(Id, 2, "in the way")]));

        Assert.Equal("1=e1 2=e2, highest 2", _journal.Shown());
        Assert.Equal(["3 stored"], _journal.Write(Apart(Id, 3, "again")));
        Assert.Equal("1=e1 2=e2 3=again, highest 3", _journal.Shown());
    }

    [Fact]
    public void An_event_comes_back_with_its_number_its_writer_and_no_sender()
    {
        var before = DateTime.UtcNow.Ticks;
        _journal.Write(Apart(Id, 1, "e1"));

        var replayed = Assert.Single(_journal.Replay().Events);

        Assert.Equal((Id, 1, false), (replayed.PersistenceId, replayed.SequenceNr, replayed.IsDeleted));
        Assert.True(replayed.Sender.IsNobody() || replayed.Sender == Sys.DeadLetters);
        Assert.InRange(replayed.Timestamp, before, DateTime.UtcNow.Ticks);

        // Akka.Persistence.Sql writes an id of the plugin's incarnation instead.
        Assert.Equal(_plugin == JournalPlugin.BuiltIn, replayed.WriterGuid == Writer);
    }

    [Fact]
    public void Tags_are_kept_beside_the_event_and_go_with_it()
    {
        _journal.Write(Apart(Id, 1, new Tagged("e1", ["red", "blue"]), "e2", new Tagged("e3", ["red"])));

        Assert.Equal("1=e1 2=e2 3=e3, highest 3", _journal.Shown());
        const string tags = """
            SELECT group_concat(j.sequence_number || t.tag || t.sequence_nr || t.persistence_id, ' ')
            FROM tags t JOIN journal j ON j.ordering = t.ordering_id
            """;
        Assert.Equal(["1blue1a", "1red1a", "3red3a"], Query(tags).Split(' ').Order());
        _journal.Delete(3);
        Assert.Equal("3red3a", Query(tags));
    }

    [Fact]
    public void Event_adapters_change_what_is_stored_and_what_is_replayed()
    {
        var adapted = Driver("akka.persistence.journal.adapted");
        adapted.Write(Apart(Id, 1, new Amount(5)));

        Assert.Equal("1=5 in the journal 1=and back, highest 1", adapted.Shown());
        Assert.Equal("1=5 in the journal, highest 1", Driver("akka.persistence.journal.same-file").Shown());
    }

    [Fact]
    public void Plugins_with_files_of_their_own_do_not_mix()
    {
        var other = Driver("akka.persistence.journal.other");
        _journal.Write(Apart(Id, 1, "here"));
        other.Write(Apart(Id, 1, "there", "and there"));

        Assert.Equal("1=here, highest 1", _journal.Shown());
        Assert.Equal("1=there 2=and there, highest 2", other.Shown());
    }

    [Fact]
    public void More_events_than_a_page_come_in_order_and_large_ones_whole()
    {
        var large = Enumerable.Range(0, 3).Select(i => new string((char)('a' + i), 3 << 20)).ToArray();
        _journal.Write(Together(Id, 1, [.. Enumerable.Range(1, 2500).Select(i => $"{i}")]));
        _journal.Write(Apart(Id, 2501, large));

        var (events, highest) = _journal.Replay();

        Assert.Equal(2503, highest);
        Assert.Equal([.. Enumerable.Range(1, 2500).Select(i => $"{i}"), .. large], events.Select(one => one.Payload));
        _journal.Delete(2502);
        Assert.Equal(large[2], Assert.Single(_journal.Replay().Events).Payload);
    }

    protected override void AfterAll()
    {
        SqliteConnection.ClearAllPools();
        base.AfterAll();
    }

    private static Config Config(JournalPlugin plugin, string folder)
    {
        const string adapters = """
            event-adapters.amounts = "ActorCluster.Tests.Journal.JournalProtocolSpec+AmountAdapter, ActorCluster.Tests"
            event-adapter-bindings {
              "ActorCluster.Tests.Journal.JournalProtocolSpec+Amount, ActorCluster.Tests" = amounts
              "System.String" = amounts
            }
            """;
        return JournalPlugins.Config(plugin, $"{folder}/journal.db")
            .WithFallback(JournalPlugins.Config(plugin, $"{folder}/other.db", "akka.persistence.journal.other"))
            .WithFallback(JournalPlugins.Config(plugin, $"{folder}/adapted.db", "akka.persistence.journal.adapted", adapters))
            .WithFallback(JournalPlugins.Config(plugin, $"{folder}/adapted.db", "akka.persistence.journal.same-file"));
    }

    private JournalDriver Driver(string plugin) => new(Persistence.Instance.Apply(Sys).JournalFor(plugin), CreateTestProbe());

    private string Query(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Folder}/journal.db;Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (string)command.ExecuteScalar()!;
    }

    public sealed record Amount(int Value);

    /// <summary>Stores an amount as text, and makes two events of each text.</summary>
    public sealed class AmountAdapter : IEventAdapter
    {
        public string Manifest(object evt) => "text";

        public object ToJournal(object evt) => evt is Amount amount ? $"{amount.Value} in the journal" : evt;

        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Create(evt, "and back");
    }

    private sealed class Unserializable
    {
        public string Value => throw new NotSupportedException("cannot be read");
    }
}

public sealed class BuiltInJournalProtocolSpec() : JournalProtocolSpec(JournalPlugin.BuiltIn);

public sealed class SqlJournalProtocolSpec() : JournalProtocolSpec(JournalPlugin.Sql);
