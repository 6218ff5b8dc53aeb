using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>Each test begins with two events in topic "t", which member "m" of group "g" holds.</summary>
public sealed class EventCommandRulesTests
{
    private static readonly KeyRange MissingKey = KeyRange.Single("k"u8.ToArray());
    private static readonly Txn Succeeding = new([], [], []);
    private static readonly Txn Failing = new([new(MissingKey, CompareTarget.Version, CompareResult.Equal, 1)], [], []);

    private readonly EventBus _bus = new();

    public EventCommandRulesTests()
    {
        _bus.Publish("a", "b");
        _bus.Take("m");
    }

    [Fact]
    public void A_publish_follows_the_branch_of_the_last_transaction_before_it()
    {
        _bus.Do(
            Succeeding,
            Failing,
            PublishTo("then") with { When = PublishWhen.TxnSucceeded },
            PublishTo("else") with { When = PublishWhen.TxnFailed });

        Assert.Empty(_bus.Read("then"));
        Assert.Single(_bus.Read("else"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void An_expected_offset_after_a_publish_to_its_topic_is_invalid_and_not_a_conflict(long expectedLast) =>
        AssertNeedsTwoCommands(PublishTo("t"), PublishTo("t", expectedLast));

    [Fact]
    public void Operations_on_other_topics_do_not_hide_a_dependency() =>
        AssertNeedsTwoCommands(PublishTo("before"), PublishTo("t"), PublishTo("after"), PublishTo("t", expectedLast: 2));

    [Fact]
    public void An_acknowledgement_on_the_same_topic_does_not_hide_a_dependency()
    {
        var acknowledge = _bus.Settle("m", Settlement.Acknowledge, 1);

        AssertNeedsTwoCommands(acknowledge, PublishTo("t"), PublishTo("t", expectedLast: 2));
        AssertNeedsTwoCommands(PublishTo("other"), PublishTo("t"), acknowledge, PublishTo("t", expectedLast: 2));
    }

    [Fact]
    public void No_topic_has_an_expected_offset_after_an_operation_that_can_publish_dead_letters()
    {
        Operation[] sources =
        [
            new FetchGroup("t", "exclusive", "m", MaxEvents: 1, RedeliverAfterMs: 1000),
            new ReceiveEvents("t", "g", "m", MaxEvents: 1),
            new MaintainTopic("t"),
            _bus.Settle("m", Settlement.Refuse, 1),
            _bus.Settle("m", Settlement.DeadLetter, 1),
        ];

        Assert.All(sources, source => AssertNeedsTwoCommands(source, PublishTo("other", expectedLast: 0)));
    }

    [Fact]
    public void A_topic_can_have_an_expected_offset_after_an_acknowledgement()
    {
        _bus.Do(_bus.Settle("m", Settlement.Acknowledge, 1, 2), PublishTo("t", expectedLast: 2));

        Assert.Equal((3, 1), (_bus.Topic.LastOffset, _bus.Group.Lag));
    }

    [Fact]
    public void Settlements_can_follow_a_publish_and_each_other()
    {
        _bus.Do(PublishTo("t"), _bus.Settle("m", Settlement.Release, 2), _bus.Settle("m", Settlement.Acknowledge, 1));

        Assert.Equal((3, 2), (_bus.Topic.LastOffset, _bus.Group.Lag));
    }

    [Fact]
    public void A_topic_can_be_configured_and_maintained_after_a_publish_to_it()
    {
        _bus.Do(PublishTo("t"), new ConfigureTopic("t", new() { MaxEvents = 1 }), new MaintainTopic("t"));

        Assert.Equal(3, Assert.Single(_bus.Read("t")).Offset.Value);
    }

    [Fact]
    public void A_publish_of_the_branch_that_is_not_taken_depends_on_nothing()
    {
        _bus.Do(new MaintainTopic("t"), Failing, PublishTo("t", expectedLast: 2) with { When = PublishWhen.TxnSucceeded });

        Assert.Equal(2, _bus.Topic.LastOffset);
    }

    private static Publish PublishTo(string topic, long? expectedLast = null) =>
        new(topic, [EventBus.EventOf("k")]) { ExpectedLast = expectedLast is { } last ? new Offset(last) : null };

    private void AssertNeedsTwoCommands(params Operation[] operations)
    {
        var rejection = _bus.Try(operations).Rejection;
        Assert.Equal(RejectionReason.Invalid, rejection?.Reason);
        Assert.EndsWith("depends on one before it in the same command: send two commands", rejection?.Message);
    }
}
