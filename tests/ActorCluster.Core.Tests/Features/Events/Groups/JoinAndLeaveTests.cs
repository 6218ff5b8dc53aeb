using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Which members a group admits, and what follows when one joins, starts again or leaves.</summary>
public sealed class JoinAndLeaveTests
{
    private readonly EventBus _bus = new();

    public JoinAndLeaveTests() => _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));

    [Fact]
    public void A_group_with_a_webhook_admits_no_other_member()
    {
        _bus.Configure(new() { Webhook = new("https://shop.invalid/orders", "secret") });
        _bus.Publish("k");

        var rejection = _bus.Try(ReceiveBy("a")).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains("use another group", rejection?.Message, StringComparison.Ordinal);
        Assert.Equal("1", _bus.Receive(Webhook.Member));
    }

    [Fact]
    public void A_group_of_1000_members_serves_them_and_admits_another_only_after_one_has_left()
    {
        for (var i = 0; i < 1000; i++)
        {
            _bus.Take($"m{i}");
        }

        var rejection = _bus.Try(ReceiveBy("late")).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains("has 1000 members", rejection?.Message, StringComparison.Ordinal);
        Assert.Null(_bus.Try(ReceiveBy("m0")).Rejection);

        _bus.Do(new LeaveGroup("t", "g", "m0"));
        Assert.Null(_bus.Try(ReceiveBy("late")).Rejection);
    }

    [Fact]
    public void A_member_that_starts_again_gets_a_higher_generation_than_any_before()
    {
        var ofA = GenerationAfter(ReceiveBy("a"));
        var ofB = GenerationAfter(ReceiveBy("b"));

        Assert.InRange(GenerationAfter(ReceiveBy("a") with { Rejoin = true }), Math.Max(ofA, ofB) + 1, long.MaxValue);
    }

    [Fact]
    public void Events_whose_last_attempt_ends_with_a_restart_become_dead_letters_in_offset_order()
    {
        _bus.Configure(new() { MaxAttempts = 1 });
        _bus.Publish("x", "y", "z");
        _bus.Take("a");

        Assert.Empty(_bus.Take("a", rejoin: true));
        Assert.Equal(["x", "y", "z"], _bus.Read("t.g.dead").Select(each => each.Key));
    }

    [Fact]
    public void A_leave_ends_only_the_generation_that_it_names()
    {
        _bus.Publish("k");
        var earlier = GenerationAfter(ReceiveBy("a"));
        var current = GenerationAfter(ReceiveBy("a") with { Rejoin = true });

        _bus.Do(new LeaveGroup("t", "g", "a", earlier));
        Assert.Equal(new GroupMemberStatus("a", current, 1), Assert.Single(_bus.Group.Members));

        _bus.Do(new LeaveGroup("t", "g", "a", current));
        Assert.Empty(_bus.Group.Members);
    }

    [Fact]
    public void A_declared_member_that_leaves_before_it_has_joined_keeps_no_event_waiting()
    {
        _bus.Configure(new());
        _bus.Do(new DeclareInterest("t", "g", "old", new() { KeyPrefix = "eu/" }, []));
        _bus.Do(new DeclareInterest("t", "g", "new", GroupFilter.Empty, []));
        _bus.Publish("us/1", "eu/1");
        Assert.Equal("2", _bus.Receive("old"));
        _bus.Acknowledge("old", 2);
        Assert.Equal(1, _bus.Group.Lag);

        _bus.Do(new LeaveGroup("t", "g", "new"));

        Assert.Empty(_bus.Take("old"));
        Assert.Equal((2, 0), (_bus.Group.Position, _bus.Group.Lag));
    }

    [Fact]
    public void A_join_wakes_waiting_members_and_a_heartbeat_does_not()
    {
        _bus.Take("a");

        Assert.Equal(["t"], TopicsWokenBy(ReceiveBy("b")));
        Assert.Empty(TopicsWokenBy(ReceiveBy("b")));
    }

    [Fact]
    public void A_receive_that_dismisses_a_silent_member_wakes_waiting_members()
    {
        _bus.Configure(new() { SessionTimeoutMs = 5000 });
        _bus.Take("a");
        _bus.Take("silent");
        _bus.Now += 5000;

        Assert.Equal(["t"], TopicsWokenBy(ReceiveBy("a")));
        Assert.Equal("a", Assert.Single(_bus.Group.Members).Member);
    }

    private static ReceiveEvents ReceiveBy(string member) => new("t", "g", member, MaxEvents: 100);

    private long GenerationAfter(ReceiveEvents receive) => Assert.IsType<Received>(_bus.Do(receive)).Generation;

    private string[] TopicsWokenBy(ReceiveEvents receive) => [.. _bus.Try(receive).Changes.Topics.Select(each => each.Topic)];
}
