using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class SharedGroupTests
{
    private readonly EventBus _bus = new();

    [Fact]
    public void Keys_spread_evenly_and_move_only_to_the_member_that_joins()
    {
        var before = Owners("m1", "m2", "m3");
        var after = Owners("m1", "m2", "m3", "m4");
        Assert.Equal(1000, after.Count);
        Assert.All(after.CountBy(pair => pair.Value), share => Assert.InRange(share.Value, 200, 300));
        Assert.All(after.Where(pair => pair.Value != "m4"), pair => Assert.Equal(before[pair.Key], pair.Value));
        _bus.Do(new LeaveGroup("t", "g", "m4"));
        Assert.Equal(before, Owners("m1", "m2", "m3"));
    }

    [Fact]
    public void A_key_moves_to_a_new_member_only_when_its_events_are_settled()
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"k{i}")];
        _bus.Publish(keys);
        _bus.Take("a");
        _bus.Publish(keys);
        Assert.Empty(_bus.Take("b"));
        _bus.Do(_bus.Settle("a", Settlement.Acknowledge) with { UpTo = 20 });
        var moved = _bus.Take("b").Count;
        Assert.InRange(moved, 1, 19);
        Assert.Equal(20 - moved, _bus.Take("a").Count);
    }

    [Fact]
    public void A_refused_event_holds_up_its_key_alone_and_backs_off_ever_longer()
    {
        _bus.Configure(new() { BackoffMs = 100, MaxBackoffMs = 300 });
        _bus.Publish("x", "y", "x");
        Assert.Equal("1 2 3", _bus.Receive("a"));
        _bus.Refuse("a", 1);
        Assert.Equal([3], ((TopicChanged)_bus.Do(_bus.Settle("a", Settlement.Acknowledge, 2, 3))).NotHeld);
        Assert.Equal((0, 2), (_bus.Group.Position, _bus.Group.Lag));
        foreach (var (pause, expected) in new[] { (100, "1x2 3"), (200, "1x3 3"), (300, "1x4 3") })
        {
            _bus.Now += pause - 1;
            Assert.Equal("", _bus.Receive("a"));
            _bus.Now++;
            Assert.Equal(expected, _bus.Receive("a"));
            _bus.Refuse("a", 1);
        }
    }

    [Fact]
    public void Thousands_of_events_behind_a_delayed_one_do_not_hold_up_another_key()
    {
        _bus.Publish([.. Enumerable.Repeat("x", 5000), "y"]);
        _bus.Take("a", 1);
        _bus.Refuse("a", 1, delayMs: 60_000);
        Assert.Equal("5001", _bus.Receive("a"));
    }

    [Fact]
    public void A_member_that_was_away_is_fenced_also_after_it_has_joined_again()
    {
        _bus.Publish("x");
        _bus.Take("a");
        var late = _bus.Settle("a", Settlement.Acknowledge, 1);
        _bus.Now += 31_000;
        Assert.Equal("1x2", _bus.Receive("b"));
        Assert.Contains("is fenced", _bus.Try(late).Rejection!.Message);
        _bus.Do(new LeaveGroup("t", "g", "b"));
        Assert.Equal("1x3", _bus.Receive("a"));
        Assert.Contains("is fenced", _bus.Try(late).Rejection!.Message);
    }

    [Fact]
    public void An_extension_keeps_the_event_and_a_restart_gets_it_again_at_once()
    {
        _bus.Publish("");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.Extend, 1) with { DelayMs = 100_000 });
        _bus.Now += 99_000;
        Assert.Equal("", _bus.Receive("b"));
        Assert.Equal("1x2", _bus.Receive("a", rejoin: true));
    }

    [Fact]
    public void The_last_refusal_makes_a_dead_letter_at_once_whatever_its_delay()
    {
        _bus.Configure(new() { MaxAttempts = 2 });
        _bus.Publish("x", "x");
        _bus.Take("a");
        _bus.Refuse("a", 1, delayMs: 0);
        _bus.Take("a");
        _bus.Refuse("a", 1, delayMs: 60_000);
        var headers = Assert.Single(_bus.Read("t.g.dead")).Headers;
        Assert.Equal(
            ("1", "2", "no stock"), (headers["dead-letter-offset"], headers["dead-letter-attempts"], headers["dead-letter-reason"]));
        Assert.Equal("1970-01-01T00:00:01.000Z a: no stock\n1970-01-01T00:00:01.000Z a: no stock", headers["dead-letter-history"]);
        Assert.Equal("2", _bus.Receive("a"));
    }

    [Fact]
    public void Timeouts_at_several_members_make_one_dead_letter_and_spare_the_rest_of_the_batch()
    {
        _bus.Configure(new() { MaxAttempts = 3 });
        _bus.Publish("poison", "fine");
        foreach (var (member, expected) in new[] { ("a", "1 2"), ("b", "1x2 2x2"), ("c", "1x3"), ("d", "2x3") })
        {
            _bus.Now += 100_000;
            Assert.Equal(expected, _bus.Receive(member));
        }

        Assert.Equal("poison", Assert.Single(_bus.Read("t.g.dead")).Key);
    }

    [Theory]
    [InlineData(false, "1 2")]
    [InlineData(true, "2")]
    public void A_blocked_key_goes_on_after_a_redrive(bool discard, string expected)
    {
        _bus.Configure(new() { MaxAttempts = 1, BlockKey = true });
        _bus.Publish("x", "x", "y");
        _bus.Take("a", 1);
        _bus.Refuse("a", 1);
        Assert.Equal("3", _bus.Receive("a"));
        Assert.Equal(RejectionReason.NotFound, _bus.Try(new RedriveGroup("t", "g", [2])).Rejection!.Reason);
        _bus.Do(new RedriveGroup("t", "g", [], discard));
        Assert.Equal(expected, _bus.Receive("a"));
    }

    [Fact]
    public void A_dead_letter_can_be_redriven_after_retention_has_removed_its_event()
    {
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        _bus.Publish("x");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));
        Assert.Equal(0, _bus.Topic.Events);
        _bus.Do(new RedriveGroup("t", "g", [1]));
        Assert.Equal("x", Assert.Single(_bus.Take("a")).Event.Key);
        Assert.Equal((1, 1), (_bus.Group.Position, _bus.Group.Lag));
    }

    [Fact]
    public void A_key_goes_on_when_retention_removes_the_event_that_it_waits_for()
    {
        _bus.Publish("x", "x", "x");
        _bus.Take("a", 1);
        _bus.Refuse("a", 1, delayMs: 60_000);
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 1 }));
        Assert.Equal(("3", 2), (_bus.Receive("a"), _bus.Group.Missed));
    }

    [Theory]
    [InlineData("first", "1 2 3")]
    [InlineData("last", "3")]
    [InlineData(" NOW\r", "")]
    [InlineData("2", "2 3")]
    [InlineData("1970-01-01T00:00:01.001Z", "2 3")]
    [InlineData("1970-01-01 01:00:02 01:00", "2 3")]
    [InlineData("1970-01-01T00:00:01.001999999Z", "2 3")]
    [InlineData("1970-01-01T01:00:01,001000000+01:00", "2 3")]
    [InlineData("2030-01-01", "")]
    public void A_seek_moves_the_group_and_fences_its_members(string to, string expected)
    {
        _bus.Publish("x");
        _bus.Now = 2000;
        _bus.Publish("x", "y");
        _bus.Take("a");
        _bus.Acknowledge("a", 1);
        _bus.Do(new SeekGroup("t", "g", StartAt.Parse(to)!.Value));
        Assert.Equal(RejectionReason.Conflict, _bus.Try(_bus.Settle("a", Settlement.Acknowledge, 2)).Rejection!.Reason);
        Assert.Equal(expected, _bus.Receive("a"));
    }

    [Fact]
    public void An_exclusive_fetch_and_sharing_members_take_turns()
    {
        var fetch = new FetchGroup("t", "g", "alone", 1, 1000);
        _bus.Publish("", "", "");
        _bus.Take("a", 1);
        Assert.Equal("a", ((Fetched)_bus.Do(fetch)).Busy!.Member);
        _bus.Acknowledge("a", 1);
        Assert.Equal(2, Assert.Single(((Fetched)_bus.Do(fetch)).Events).Offset.Value);
        Assert.Equal("", _bus.Receive("a"));
        _bus.Do(new AcknowledgeGroup("t", "g", "alone", new(2)));
        Assert.Equal("3", _bus.Receive("a"));
    }

    [Fact]
    public void A_command_cannot_settle_in_a_group_that_it_has_just_moved()
    {
        _bus.Publish("x");
        _bus.Take("a");
        var result = _bus.Try(new SeekGroup("t", "g", StartAt.Now), _bus.Settle("a", Settlement.Acknowledge, 1));
        Assert.Contains("send two commands", result.Rejection!.Message);
    }

    private Dictionary<string, string> Owners(params string[] members)
    {
        Assert.All(members, member => Assert.Empty(_bus.Take(member)));
        _bus.Publish(Enumerable.Range(0, 1000).Select(i => $"order-{i}"));
        var owners = members.SelectMany(member => _bus.Take(member), (member, each) => (each.Event.Key, member)).ToDictionary();
        foreach (var member in members)
        {
            _bus.Do(_bus.Settle(member, Settlement.Acknowledge) with { UpTo = long.MaxValue });
        }

        return owners;
    }
}
