using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>The member "old" has no method for the events, so it leaves them to "a" and "b".</summary>
public sealed class HandOverTests
{
    private const int Events = 100;

    [Fact]
    public void A_key_goes_to_the_member_that_will_own_it_after_the_rollout()
    {
        string[] keys = [.. Enumerable.Range(0, Events).Select(i => $"k{i}")];
        var during = GroupOf(keys, "old", "a", "b");
        var after = GroupOf(keys, "a", "b");

        Assert.Empty(during.Take("old"));
        Assert.Equal((after.Receive("a"), after.Receive("b")), (during.Receive("a"), during.Receive("b")));
    }

    [Fact]
    public void Events_without_a_key_are_spread_over_the_members_with_a_method()
    {
        var bus = GroupOf(Enumerable.Repeat("", Events), "old", "a", "b");

        Assert.Empty(bus.Take("old"));
        var share = bus.Take("a").Count;
        Assert.InRange(share, 30, 70);
        Assert.Equal(Events - share, bus.Take("b").Count);
    }

    [Fact]
    public void An_event_does_not_wait_for_an_absent_member_while_a_present_one_has_a_method()
    {
        var bus = GroupOf([""], "old", "b");
        bus.Do(new DeclareInterest("t", "g", "a", null, ["paid"]));

        Assert.Empty(bus.Take("old"));
        Assert.Equal("1", bus.Receive("b"));
    }

    private static EventBus GroupOf(IEnumerable<string> keys, params string[] members)
    {
        var bus = new EventBus();
        bus.Do(new AgreeOnFormat(LogFormat.RunningWork));
        bus.Configure(new());
        foreach (var member in members)
        {
            bus.Do(new DeclareInterest("t", "g", member, null, member == "old" ? [] : ["paid"]));
            bus.Take(member);
        }

        bus.Do(new Publish("t", [.. keys.Select(key => new NewEvent("paid", key, new byte[1]))]));
        return bus;
    }
}
