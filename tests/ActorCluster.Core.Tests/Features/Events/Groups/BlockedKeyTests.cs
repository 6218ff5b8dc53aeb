using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class BlockedKeyTests
{
    private readonly EventBus _bus = new();

    public BlockedKeyTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Known));
        _bus.Configure(new() { BlockKey = true });
    }

    private (int Keys, int Waiting) Blocked => (_bus.Group.BlockedKeys, _bus.Group.Waiting);

    [Fact]
    public void A_group_counts_the_events_behind_its_dead_letters()
    {
        _bus.Publish("x", "y", "x", "z", "x", "y", "");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1, 2, 7));
        Assert.Equal((2, 3), Blocked);

        _bus.Publish("x", "z");
        _bus.Take("a");
        _bus.Reload();
        Assert.Equal((2, 4), Blocked);

        _bus.Do(new RedriveGroup("t", "g", [1]));
        Assert.Equal((1, 1), Blocked);

        _bus.Do(new RedriveGroup("t", "g", [2]) { Discard = true });
        Assert.Equal((0, 0), Blocked);
    }

    [Fact]
    public void Two_dead_letters_of_one_key_count_each_event_once()
    {
        _bus.Publish("x", "x", "x", "x");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 3));
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));
        Assert.Equal((2, 2), Blocked);

        _bus.Do(new RedriveGroup("t", "g", [1]));

        Assert.Equal((1, 1), Blocked);
    }

    [Fact]
    public void Blocked_events_delay_no_other_key_up_to_the_limit()
    {
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));
        _bus.Publish([.. Enumerable.Repeat("x", GroupBacklog.MaxOpen - 2), "y"]);

        // One receive looks at 10,000 events.
        var delivered = Enumerable.Range(0, 10).SelectMany(_ => _bus.Take("a")).ToList();

        Assert.Equal("y", Assert.Single(delivered).Event.Key);
        Assert.Equal((1, GroupBacklog.MaxOpen - 2), Blocked);
    }
}
