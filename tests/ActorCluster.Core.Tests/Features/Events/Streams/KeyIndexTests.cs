using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class KeyIndexTests
{
    private static readonly ConfigureTopic Index = new("t", new() { IndexByKey = true });

    private readonly EventBus _bus = new();

    [Fact]
    public void An_entry_indexes_at_most_16_MiB_with_the_keys_and_a_reader_is_told_the_progress()
    {
        var megabyte = EventBus.EventOf("k", size: 1 << 20);
        _bus.Do(new Publish("t", [.. Enumerable.Repeat(megabyte, 16)]));
        _bus.Do(Index);

        var rejection = _bus.State.Ask(StreamOf("k")).Rejection;

        Assert.Equal(new Rejection(RejectionReason.NotReady, "topic 't' is being indexed: at offset 15 of 16"), rejection);
    }

    [Fact]
    public void Events_without_a_key_and_their_dead_letters_take_no_room_in_the_index()
    {
        _bus.Do(Index);
        _bus.Configure(new() { MaxAttempts = 1 });
        _bus.Publish("");
        _bus.Take("a");
        _bus.Refuse("a", 1);

        Assert.Single(_bus.Read("t.g.dead"));
        Assert.Empty(RowsOf(_bus, EventTables.Versions, EventTables.Entries, EventTables.Copies));
    }

    [Fact]
    public void A_recreated_topic_has_no_versions_snapshots_or_erased_keys_of_the_deleted_one()
    {
        _bus.Do(Index);
        _bus.Publish("kept", "erased");
        _bus.Do(new SaveStreamSnapshot("t", "kept", 1, new("state", 1, "v1", "7"u8.ToArray())));
        _bus.Do(new EraseStream("t", "erased"));

        _bus.Do(new DeleteTopic("t"));
        _bus.Do(Index);

        var page = _bus.Ask<StreamPage>(StreamOf("kept") with { Snapshot = ("state", "v1") });
        Assert.True(page is { Version: 0, Snapshot: null, Events: [] });
        Assert.Empty(_bus.Ask<ErasedStreamsPage>(new ErasedStreamsQuery("t", null, 10)).Streams);
    }

    [Fact]
    public void An_earlier_index_that_is_extended_equals_the_current_one()
    {
        var earlier = new EventBus();
        foreach (var bus in (EventBus[])[earlier, _bus])
        {
            bus.Do(Index);
            bus.Publish("a", "b", "a");
        }

        _bus.Publish("b", "c", "a");

        _bus.State.Context.Get<EventStore>().TopicOf("t").Keys.Extend(earlier.State.Context.Store, after: 3);

        Assert.Equal(RowsOf(_bus, EventTables.Versions, EventTables.Entries), RowsOf(earlier, EventTables.Versions, EventTables.Entries));
    }

    [Fact]
    public void A_backup_restores_the_index_with_its_copies_of_small_events()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Archives));
        _bus.Do(Index);
        _bus.Publish("a", "b", "a");
        var before = RowsOf(_bus, EventTables.Entries);

        _bus.Reload(_bus.State.BeginBackup(bytes => bytes.Length), []);

        Assert.Equal([1L, 3], _bus.Ask<StreamPage>(StreamOf("a")).Events.Select(each => each.Event.Offset.Value));
        Assert.Equal(before, RowsOf(_bus, EventTables.Entries));
    }

    private static StreamQuery StreamOf(string key) => new("t", key, 100, int.MaxValue);

    private static List<string> RowsOf(EventBus bus, params Table[] tables) =>
    [
        .. tables.SelectMany(table => bus.State.Context.Store.Rows(table, [], []))
            .Select(row => $"{Convert.ToHexString(row.Key)} {Convert.ToHexString(row.Value)}"),
    ];
}
