using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.TestSupport;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class DeliveryCommitTests
{
    private readonly EventBus _bus = new();

    public DeliveryCommitTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Configure(new() { RedeliverAfterMs = 1000, BackoffMs = 0 });
        _bus.Publish("k");
    }

    [Fact]
    public void Only_the_current_delivery_commits_and_only_once()
    {
        var late = Deliver("a");
        _bus.Now += 2000;
        var current = Deliver("b");

        AssertEnded(Commit(late));
        Assert.Null(Commit(current).Rejection);
        AssertEnded(Commit(current));
        AssertEnded(Commit(late));

        Assert.Single(_bus.Read("effects"));
        Assert.Equal(0, _bus.Group.Lag);
    }

    [Fact]
    public void An_earlier_delivery_to_the_same_member_commits_nothing()
    {
        var earlier = Deliver("a");
        _bus.Refuse("a", 1);
        Deliver("a");

        AssertEnded(Commit(earlier));
        Assert.Empty(_bus.Read("effects"));
    }

    [Fact]
    public void A_delivery_from_before_a_seek_commits_nothing()
    {
        var earlier = Deliver("a");
        _bus.Do(new SeekGroup("t", "g", StartAt.First));
        Deliver("a");

        AssertEnded(Commit(earlier));
    }

    [Fact]
    public void A_conflict_leaves_the_event_with_its_member()
    {
        var delivery = Deliver("a");

        var conflict = Commit(delivery, expectedVersion: 7).Rejection;

        Assert.DoesNotContain(RequireDelivery.Ended, conflict!.Message);
        Assert.Null(Commit(delivery, expectedVersion: 0).Rejection);
    }

    [Fact]
    public void A_commit_brings_the_next_event_and_its_ticket_brings_that_delivery_again()
    {
        var delivery = Deliver("a");
        var next = ReceiveNext.Decode(ReceiveNext.Encode(ReceiveNext.Of("t", "g", "a", ticket: long.MaxValue, 0)));
        var publish = new Publish("t", [EventBus.EventOf("k"), EventBus.EventOf("other")]);

        Assert.Equal((2, 1), Only(_bus.Do(new RequireKeys([]), delivery, delivery.Acknowledgement, publish, next)));
        _bus.Reload();
        _bus.Now += 900;
        Assert.Equal((2, 1), Only(_bus.Do(next)));
        _bus.Now += 900;
        Assert.Equal((3, 1), Only(_bus.Do(next with { Ticket = 8 })));
        Assert.Null(_bus.Group.Failing);

        static (long, int) Only(OperationResult result) =>
            ((Received)result).Events.Select(each => (each.Event.Offset.Value, each.Delivery)).Single();
    }

    private static void AssertEnded(ApplyResult result)
    {
        Assert.True(result.Rejection?.IsDeliveryEnded);
        Assert.StartsWith(RequireDelivery.Ended, result.Rejection?.Message);
    }

    private RequireDelivery Deliver(string member)
    {
        var received = (Received)_bus.Do(new ReceiveEvents("t", "g", member, 1));
        _bus.Take(member);
        var delivery = new RequireDelivery("t", "g", member, received.Generation, 1, received.Events.Single().Delivery);
        return ChangeCoding.DecodeDelivery(RetiredParts.Encode(delivery));
    }

    private ApplyResult Commit(RequireDelivery delivery, long expectedVersion = KeyVersionCheck.Any) => _bus.Try(
        new RequireKeys([]),
        delivery,
        delivery.Acknowledgement,
        new Publish("effects", [EventBus.EventOf("k", id: $"{_bus.State.Applied.Index}")])
        {
            ExpectedVersions = [new("k", expectedVersion)],
        });
}
