using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class SettlementTests
{
    private readonly EventBus _bus = new();

    [Theory]
    [InlineData(Settlement.Acknowledge)]
    [InlineData(Settlement.Extend)]
    internal void A_member_that_holds_none_of_the_offsets_gets_a_conflict(Settlement outcome)
    {
        _bus.Publish("x", "x");
        _bus.Take("a");
        _bus.Refuse("a", 1);

        var rejection = _bus.Try(_bus.Settle("a", outcome, 2)).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains("does not hold offset 2", rejection?.Message);
    }

    [Fact]
    public void An_acknowledgement_up_to_the_first_offset_needs_no_list_of_offsets()
    {
        _bus.Publish("x", "y");
        _bus.Take("a");

        var settled = (TopicChanged)_bus.Do(_bus.Settle("a", Settlement.Acknowledge) with { UpTo = 1 });

        Assert.Equal((1, 1), (settled.Count, settled.Position.Value));
    }

    [Fact]
    public void Dead_letters_and_undelivered_events_are_listed_as_not_held_but_acknowledged_ones_are_not()
    {
        _bus.Publish("dead", "done", "held", "done last", "undelivered");
        _bus.Take("a", max: 4);
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));
        _bus.Acknowledge("a", 2, 4);

        var settled = (TopicChanged)_bus.Do(_bus.Settle("a", Settlement.Acknowledge, 1, 2, 3, 4, 5));

        Assert.Equal(1, settled.Count);
        Assert.Equal([1, 5], settled.NotHeld);
    }

    [Fact]
    public void A_refusal_of_several_events_of_a_key_costs_only_the_first_an_attempt()
    {
        _bus.Configure(new() { BackoffMs = 0 });
        _bus.Publish("x", "x");
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.Refuse, 2, 1));

        Assert.Equal("1x2 2", _bus.Receive("a"));
    }

    [Fact]
    public void A_refused_event_gets_its_last_attempt_in_a_batch()
    {
        _bus.Configure(new() { MaxAttempts = 2, BackoffMs = 0 });
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Refuse("a", 1);
        _bus.Publish("y");

        Assert.Equal("1x2 2", _bus.Receive("a"));
    }

    [Fact]
    public void A_released_event_and_the_later_ones_of_its_key_come_again_as_first_deliveries()
    {
        _bus.Publish("x", "x");
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.Release, 1));

        Assert.Equal("1 2", _bus.Receive("a"));
    }

    [Fact]
    public void A_released_event_comes_again_after_its_delay()
    {
        _bus.Publish("x");
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.Release, 1) with { DelayMs = 100 });

        _bus.Now += 99;
        Assert.Equal("", _bus.Receive("a"));
        _bus.Now++;
        Assert.Equal("1", _bus.Receive("a"));
    }

    [Fact]
    public void A_release_with_a_delay_of_zero_leaves_no_pause()
    {
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Refuse("a", 1, delayMs: 0);
        _bus.Take("a");

        _bus.Do(_bus.Settle("a", Settlement.Release, 1) with { DelayMs = 0 });

        Assert.Equal(new FailingEvent(1, Failures: 1, "no stock", RetryAt: null), _bus.Group.Failing);
    }

    [Fact]
    public void An_acknowledgement_wakes_the_members_if_a_later_event_of_its_key_waits()
    {
        _bus.Publish("x", "x");
        _bus.Take("a", max: 1);

        var applied = _bus.Try(_bus.Settle("a", Settlement.Acknowledge, 1));

        Assert.Equal("t", Assert.Single(applied.Changes.Topics).Topic);
    }

    [Fact]
    public void A_member_that_has_settled_everything_is_dismissed_one_session_timeout_later()
    {
        _bus.Configure(new() { SessionTimeoutMs = 5000 });
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Now += 2000;
        _bus.Acknowledge("a", 1);

        _bus.Now += 4999;
        _bus.Do(new MaintainTopic("t"));
        Assert.Single(_bus.Group.Members);

        _bus.Now++;
        _bus.Do(new MaintainTopic("t"));
        Assert.Empty(_bus.Group.Members);
    }
}
