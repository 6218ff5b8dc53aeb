using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Kafka;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Filtered, imported, aborted and ignored events move a group's position without being delivered.</summary>
public sealed class PassedEventsTests
{
    private static readonly GroupOptions OnlyWanted = new() { Filter = new() { KeyPrefix = "wanted" } };

    private readonly EventBus _bus = new();

    public PassedEventsTests() => _bus.Do(new AgreeOnFormat(LogFormat.RunningWork));

    [Fact]
    public void A_new_filter_passes_the_waiting_events_up_to_the_first_one_that_it_wants()
    {
        _bus.Publish("other", "other", "other", "wanted", "other");

        _bus.Configure(OnlyWanted);

        Assert.Equal((3, 2), (_bus.Group.Position, _bus.Group.Lag));
        Assert.Equal("4", _bus.Receive("a"));
    }

    [Fact]
    public void One_entry_passes_at_most_16_MiB_of_filtered_events_and_the_next_goes_on()
    {
        var oneMebibyte = EventBus.EventOf("", size: 1 << 20);
        _bus.Do(new Publish("t", [.. Enumerable.Repeat(oneMebibyte, 18)]));

        _bus.Configure(OnlyWanted);
        Assert.Equal(16, _bus.Group.Position);

        _bus.Configure(OnlyWanted);
        Assert.Equal(18, _bus.Group.Position);
    }

    [Fact]
    public void An_open_event_that_a_new_filter_rejects_does_not_count_as_expired()
    {
        _bus.Publish("other");
        _bus.Take("a");
        _bus.Refuse("a", 1, delayMs: 0);

        _bus.Configure(OnlyWanted);

        Assert.Empty(_bus.Take("a"));
        Assert.Equal((1, 0), (_bus.Group.Position, _bus.Group.Expired));
    }

    [Fact]
    public void An_acknowledgement_passes_imported_events_and_the_aborted_transaction_after_them()
    {
        _bus.Publish("own");
        Import();
        AbortOneRecord();

        Assert.Equal(4, HandleFirstEvent());
    }

    [Fact]
    public void An_acknowledgement_passes_an_aborted_transaction_and_the_imported_events_after_it()
    {
        _bus.Publish("own");
        AbortOneRecord();
        Import();

        Assert.Equal(4, HandleFirstEvent());
    }

    [Fact]
    public void A_status_does_not_read_a_file_to_find_ignored_events()
    {
        StartIgnoring();
        Publish("ignored");
        var file = new MemoryEventFile();
        var archive = _bus.State.EventArchive;
        archive.Moved(archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, file.Append));

        Assert.Equal((1, 0), (_bus.Group.Lag, file.Reads));
    }

    [Fact]
    public void An_ignored_event_beyond_the_look_ahead_counts_as_lag()
    {
        StartIgnoring();
        _bus.Publish(Enumerable.Repeat("blocked", 100_000));
        _bus.Take("old", max: 1);
        _bus.Refuse("old", 1);
        Publish("ignored");

        for (var scanned = 0; scanned < 100_000; scanned += 10_000)
        {
            Assert.Empty(_bus.Take("old"));
        }

        Assert.Equal(100_001, _bus.Group.Lag);
    }

    [Fact]
    public void A_member_that_leaves_with_an_unsettled_event_passes_no_ignored_one()
    {
        StartIgnoring();
        Publish("handled");
        _bus.Take("old");
        Publish("ignored");

        _bus.Do(new LeaveGroup("t", "g", "old"));

        Assert.Equal("1x2 2", _bus.Receive("new"));
    }

    [Fact]
    public void A_leave_of_an_unknown_member_passes_no_ignored_event()
    {
        StartIgnoring();
        Publish("ignored");

        _bus.Do(new LeaveGroup("t", "g", "unknown"));

        Assert.Equal("1", _bus.Receive("new"));
    }

    private void StartIgnoring()
    {
        _bus.Do(new DeclareInterest("t", "g", "old", null, ["handled"]) { IgnoredTypes = ["ignored"], MayCreate = true });
        _bus.Take("old");
    }

    private void Publish(string type) => _bus.Do(new Publish("t", [new NewEvent(type, "", new byte[1])]));

    private void Import() => _bus.Do(new ImportEvents("t", Id: 1, After: 0, Digest: 1, [new(1, EventBus.EventOf("history"))]));

    /// <summary>Takes two offsets: one for the record, and one for the end of its transaction.</summary>
    private void AbortOneRecord()
    {
        var producer = _bus.Run<TransactionOutcome>(new InitTransactions("p", 60_000, ProducerEpoch.None)).Transaction!.Producer;
        var sender = new TransactionSender("p", producer, long.MaxValue);
        _bus.Run<TransactionOutcome>(new ExtendTransaction(sender, [new("t", 0)], []));
        _bus.Produce(0, [_bus.Now], new(producer.Id, producer.Epoch, 0) { IsTransactional = true, SeenIndex = sender.SeenIndex });
        _bus.Run<TransactionOutcome>(new EndTransaction(sender, Commits: false));
    }

    /// <returns>The group's position afterwards.</returns>
    private long HandleFirstEvent()
    {
        _bus.Do(new FetchGroup("t", "g", "a", 1, 1000));
        return ((Acknowledged)_bus.Do(new AcknowledgeGroup("t", "g", "a", Offset.First))).Position.Value;
    }
}
