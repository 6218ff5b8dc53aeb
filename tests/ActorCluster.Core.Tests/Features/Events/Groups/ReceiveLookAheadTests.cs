using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>How far a group looks ahead. Member "a" holds offset 1 of key "held", so it cannot get later events of that key.</summary>
public sealed class ReceiveLookAheadTests
{
    private const int MiB = 1 << 20;

    private readonly EventBus _bus = new();

    public ReceiveLookAheadTests()
    {
        _bus.Publish("held");
        _bus.Take("a");
    }

    private bool IsDueAtOnce => DueFor("a").AtUnixMs == 0;

    private long NextScan => _bus.State.Counts.FindGroup("t", "g")!.NextScan;

    [Fact]
    public void A_waiting_member_peeks_at_64_new_events_and_leaves_more_to_a_receive()
    {
        Publish(64, "held");
        Assert.False(IsDueAtOnce);

        Publish(1, "held");
        Assert.True(IsDueAtOnce);

        Assert.Empty(_bus.Take("a"));
        Publish(1, "held");
        Assert.False(IsDueAtOnce);
    }

    [Fact]
    public void A_waiting_member_leaves_large_events_to_a_receive_and_then_peeks_again()
    {
        Publish(1, "held", bytes: 5 * MiB);
        Assert.True(IsDueAtOnce);

        Assert.Empty(_bus.Take("a"));
        Publish(1, "held");
        Assert.False(IsDueAtOnce);
    }

    [Fact]
    public void A_waiting_member_peeks_at_new_events_although_the_earlier_ones_are_in_a_file()
    {
        Publish(2, "held", bytes: 2000);
        Assert.Empty(_bus.Take("a"));
        var archive = _bus.State.EventArchive;
        archive.Moved(archive.Plan(atLeastBytes: 1).ToDictionary(chunk => chunk, new MemoryEventFile().Append));

        Publish(1, "held");

        Assert.False(IsDueAtOnce);
    }

    [Fact]
    public void A_scan_must_be_short_only_while_more_than_64_MiB_lie_ahead()
    {
        Publish(63, "", bytes: MiB);
        Assert.Equal((false, false), (DueFor("a").NeedsShortScan, DueFor("newcomer").NeedsShortScan));

        Publish(2, "", bytes: MiB);
        Assert.Equal((true, true), (DueFor("a").NeedsShortScan, DueFor("newcomer").NeedsShortScan));

        Assert.Equal(("2", "3"), (_bus.Receive("a", max: 1), _bus.Receive("a", max: 1)));
        Assert.Equal((false, false), (DueFor("a").NeedsShortScan, DueFor("newcomer").NeedsShortScan));
    }

    [Fact]
    public void The_next_receive_can_open_only_the_events_that_no_receive_has_seen()
    {
        Assert.Equal(0, NextScan);

        Publish(3, "held");
        Assert.Equal(3, NextScan);
    }

    [Fact]
    public void Other_keys_wait_while_100000_events_are_pending()
    {
        Publish(99_999, "held");
        Publish(20_000, "");
        Assert.Equal(10_000, NextScan);
        for (var scans = 0; scans < 9; scans++)
        {
            Assert.Empty(_bus.Take("a"));
        }

        Assert.Equal(9999, NextScan);
        Assert.Empty(_bus.Take("a"));
        Assert.Equal((0, false), (NextScan, IsDueAtOnce));

        _bus.Acknowledge("a", 1);
        Assert.Equal((1, true), (NextScan, IsDueAtOnce));
    }

    private ReceiveDue DueFor(string member) => _bus.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", member));

    private void Publish(int count, string key, int bytes = 1) =>
        _bus.Do(new Publish("t", [.. Enumerable.Repeat(EventBus.EventOf(key, size: bytes), count)]));
}
