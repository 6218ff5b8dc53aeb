using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>What a waiting member learns without a log entry: when to ask, and how.</summary>
public sealed class ReceiveDueTests
{
    private const long SessionTimeoutMs = 9000;

    private static readonly GroupOptions Options = new() { SessionTimeoutMs = SessionTimeoutMs };

    private readonly EventBus _bus = new();

    public ReceiveDueTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Configure(Options);
    }

    /// <summary>For a member that was heard just now.</summary>
    private long Heartbeat => _bus.Now + (SessionTimeoutMs / 3);

    [Fact]
    public void An_idle_member_is_due_after_a_third_of_its_session()
    {
        _bus.Take("a");
        Assert.Equal(Heartbeat, DueFor("a").AtUnixMs);
    }

    [Fact]
    public void An_idle_webhook_needs_no_heartbeat()
    {
        _bus.Configure(Options with { Webhook = new("https://shop.invalid/orders", "secret") });
        _bus.Take(Webhook.Member);

        Assert.Equal(long.MaxValue, DueFor(Webhook.Member).AtUnixMs);
    }

    [Fact]
    public void A_new_key_makes_only_its_owner_due()
    {
        _bus.Take("a");
        _bus.Take("b");
        _bus.Publish("k");

        var owner = DueFor("a").AtUnixMs == 0 ? "a" : "b";

        Assert.Equal((0, Heartbeat), (DueFor(owner).AtUnixMs, DueFor(owner == "a" ? "b" : "a").AtUnixMs));
        Assert.Equal("1", _bus.Receive(owner));
    }

    [Fact]
    public void An_event_behind_a_held_one_makes_its_member_due_only_after_the_acknowledgement()
    {
        _bus.Publish("k");
        _bus.Take("a");
        _bus.Publish("k");
        Assert.Equal(Heartbeat, DueFor("a").AtUnixMs);

        _bus.Acknowledge("a", 1);
        Assert.Equal(0, DueFor("a").AtUnixMs);
    }

    [Fact]
    public void Events_without_a_key_are_counted_unless_the_member_has_an_event_of_its_own()
    {
        _bus.Take("a");
        _bus.Publish("", "");
        Assert.Equal((0, 2), (DueFor("a").AtUnixMs, DueFor("a").ForAnyMember));

        _bus.Publish("k");
        Assert.Equal((0, 0), (DueFor("a").AtUnixMs, DueFor("a").ForAnyMember));
    }

    [Fact]
    public void A_paused_group_offers_no_events()
    {
        _bus.Take("a");
        _bus.Publish("");
        _bus.Do(new PauseGroup("t", "g", IsPaused: true));

        Assert.Equal((Heartbeat, 0), (DueFor("a").AtUnixMs, DueFor("a").ForAnyMember));
    }

    [Fact]
    public void A_member_is_due_at_the_deadline_of_an_exclusive_member_unless_the_group_is_paused()
    {
        _bus.Take("a");
        _bus.Publish("");
        _bus.Do(new FetchGroup("t", "g", "exclusive", 10, 500));
        Assert.Equal((_bus.Now + 500, 0), (DueFor("a").AtUnixMs, DueFor("a").ForAnyMember));

        _bus.Do(new PauseGroup("t", "g", IsPaused: true));
        Assert.Equal(Heartbeat, DueFor("a").AtUnixMs);
    }

    [Fact]
    public void A_member_stands_in_neither_for_itself_nor_for_a_member_that_holds_nothing()
    {
        _bus.Publish("k");
        _bus.Take("busy");
        _bus.Take("idle");
        _bus.Publish("k");

        Assert.Equal(long.MaxValue, DueFor("busy").StandInAtUnixMs);
        Assert.Equal(_bus.Now + SessionTimeoutMs, DueFor("idle").StandInAtUnixMs);
    }

    [Fact]
    public void A_receive_wakes_waiting_members_only_if_it_leaves_events()
    {
        _bus.Take("a");
        _bus.Take("b");
        _bus.Publish("", "");
        var receiveOne = new ReceiveEvents("t", "g", "a", MaxEvents: 1);

        Assert.Equal("t", Assert.Single(_bus.Try(receiveOne).Changes.Topics).Topic);
        Assert.Empty(_bus.Try(receiveOne).Changes.Topics);
    }

    [Fact]
    public void Members_and_newcomers_learn_whether_the_group_has_another_member()
    {
        Assert.False(DueFor("a").HasOtherMembers);

        _bus.Take("a");
        Assert.Equal((false, true), (DueFor("a").HasOtherMembers, DueFor("b").HasOtherMembers));

        _bus.Take("b");
        Assert.True(DueFor("a").HasOtherMembers);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("newcomer")]
    public void Members_and_newcomers_learn_that_a_redriven_event_waits_behind_a_later_one(string member)
    {
        _bus.Publish("k", "k");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));
        Assert.False(DueFor(member).HasEventsOutOfOrder);

        _bus.Do(new RedriveGroup("t", "g", []));
        Assert.True(DueFor(member).HasEventsOutOfOrder);
    }

    [Theory]
    [InlineData(0, false, false)]
    [InlineData(1, true, false)]
    [InlineData(10, false, true)]
    public void A_member_learns_whether_the_group_has_one_attempt_or_default_options(int maxAttempts, bool hasOne, bool isDefault)
    {
        _bus.Configure(new() { MaxAttempts = maxAttempts });
        _bus.Take("a");

        Assert.Equal((hasOne, isDefault), (DueFor("a").HasOneAttempt, DueFor("a").HasDefaultOptions));
    }

    [Theory]
    [InlineData(false, "", false)]
    [InlineData(true, "", true)]
    [InlineData(false, "eu/", true)]
    public void A_group_is_selective_if_it_is_paused_or_has_a_filter(bool isPaused, string keyPrefix, bool isSelective)
    {
        _bus.Configure(Options with { Filter = new() { KeyPrefix = keyPrefix } });
        _bus.Take("a");
        _bus.Do(new PauseGroup("t", "g", isPaused));

        Assert.Equal(isSelective, DueFor("a").IsSelective);
    }

    [Fact]
    public void A_group_is_selective_if_its_members_handle_different_types()
    {
        _bus.Do(new DeclareInterest("t", "g", "old", Filter: null, ["in"]));
        _bus.Do(new DeclareInterest("t", "g", "new", Filter: null, ["in", "out"]));
        _bus.Take("old");

        Assert.True(DueFor("old").IsSelective);
    }

    private ReceiveDue DueFor(string member) => _bus.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", member));
}
