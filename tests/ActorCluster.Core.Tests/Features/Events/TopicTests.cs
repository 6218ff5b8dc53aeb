using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using Xunit;
using static ActorCluster.Core.Tests.Events.EventBus;

namespace ActorCluster.Core.Tests.Events;

public sealed class TopicTests
{
    private readonly EventBus _bus = new();

    [Fact]
    public void A_message_ID_is_stored_once_within_the_window()
    {
        Assert.Equal([1, 2, 1], PublishIds("a", "b", "a").Offsets);
        _bus.Now += 119_999;
        Assert.Equal([3, 2], PublishIds("c", "b").Offsets);
        _bus.Now++;
        Assert.Equal([4, 3], PublishIds("a", "c").Offsets);
    }

    [Fact]
    public void Topics_are_listed_by_prefix_from_a_name_up_to_a_limit()
    {
        var store = new EventStore();
        foreach (var name in new[] { "a1", "b1", "b2", "b3", "b4", "c1" })
        {
            store.Apply(new ConfigureTopic(name, TopicOptions.Default), 1);
        }

        var (found, _) = store.Ask(new TopicStatusQuery { Prefix = "b", From = "b2", Limit = 2 });
        Assert.Equal(["b2", "b3"], ((TopicStatuses)found!).Topics.Select(topic => topic.Topic));
    }

    [Fact]
    public void Duplicates_are_not_passed_on_to_other_features()
    {
        var store = new EventStore();
        store.Apply(new Publish("t", [EventOf("old", "a")]), 1);
        var publish = new Publish("t", [EventOf("new", "b"), EventOf("again", "a"), EventOf("twice", "b"), EventOf("plain")]);
        store.Apply(publish, 2);
        Assert.Equal(["new", "plain"], Assert.Single(store.Appended).Events.Select(each => each.Key));
    }

    [Fact]
    public void A_wrong_expected_offset_refuses_all_batches_but_a_repetition_succeeds()
    {
        var first = new Publish("t", [EventOf("", "a")]) { ExpectedLast = Offset.Zero };
        _bus.Do(first);
        Assert.Equal(1, ((Published)_bus.Do(first)).Duplicates);
        var refused = _bus.Try(new Publish("other", [EventOf("")]), first with { Events = [EventOf("", "b")] });
        Assert.Equal("the last offset of topic 't' is 1, not 0: nothing was published", refused.Rejection!.Message);
        Assert.Empty(_bus.Read("other"));
        Assert.Equal(0, PublishIds("b").Duplicates);
    }

    [Fact]
    public void A_transaction_publishes_the_events_of_the_branch_that_it_takes()
    {
        var key = "k"u8.ToArray();
        Operation[] command =
        [
            new Txn([new(new KeyRange(key, default), CompareTarget.Version, CompareResult.Equal)], [new Put(key, key)], []),
            new Publish("t", [EventOf("created")]) { When = PublishWhen.TxnSucceeded, ExpectedLast = Offset.Zero },
            new Publish("t", [EventOf("existed")]) { When = PublishWhen.TxnFailed },
        ];
        _bus.Do(command);
        _bus.Do(command);
        Assert.Equal(["created", "existed"], _bus.Read("t").Select(each => each.Key));
        Assert.Contains("needs a txn before it", _bus.Try(command[2]).Rejection!.Message);
    }

    [Theory]
    [InlineData(0, 0, 0, 1)]
    [InlineData(100, 0, 0, 901)]
    [InlineData(0, 250_999, 0, 751)]
    [InlineData(0, 1, 0, 1000)]
    [InlineData(0, 0, 7, 994)]
    [InlineData(500, 300_000, 400, 701)]
    public void Retention_is_exact_across_chunks(long ageMs, long bytes, long events, long first)
    {
        for (var i = 0; i < 1000; i++)
        {
            _bus.Now++;
            _bus.Do(new Publish("t", [EventOf("", size: 1000)]));
        }

        _bus.Do(new ConfigureTopic("t", new() { MaxAgeMs = ageMs, MaxBytes = bytes, MaxEvents = events }));
        Assert.Equal((first, (1001 - first) * 1000), (_bus.Topic.FirstOffset, _bus.Topic.Bytes));
        Assert.Equal(Enumerable.Sequence(first, 1000, 1), _bus.Read("t").Select(each => each.AtUnixMs - 1000));
    }

    [Fact]
    public void Consumed_events_stay_for_the_slowest_group_and_while_there_is_none()
    {
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        _bus.Publish("x", "y");
        _bus.Do(new ConfigureGroup("t", "slow", new()));
        _bus.Take("a");
        _bus.Acknowledge("a", 1);
        Assert.Equal(2, _bus.Topic.Events);
        _bus.Do(new DeleteGroup("t", "slow"));
        Assert.Equal(1, _bus.Topic.Events);
    }

    [Fact]
    public void Expired_message_IDs_are_due_to_be_forgotten_while_later_ones_are_not()
    {
        const long Day = 86_400_000;
        _bus.Do(new ConfigureTopic("t", new() { DuplicateWindowMs = 7 * Day }));
        PublishIds("old");
        _bus.Now += 5 * Day;
        PublishIds("new");
        _bus.Do(new ConfigureTopic("t", new() { DuplicateWindowMs = Day }));

        Assert.InRange(Due(), 0, _bus.Now);
        _bus.Do(new MaintainTopic("t"));
        Assert.Equal(_bus.Now + Day, Due());

        long Due() => Assert.Single(_bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance).AtUnixMs;
    }

    [Fact]
    public void A_deleted_topic_does_not_use_its_offsets_again()
    {
        PublishIds("a", "b");
        _bus.Take("m");
        _bus.Do(new DeleteTopic("t"));
        Assert.Empty(_bus.Ask<TopicsResult>(new TopicsQuery()).Topics);
        Assert.Equal(3, PublishIds("a").First.Value);
        Assert.Empty(_bus.Topic.Groups);
        Assert.Equal(
            new Rejection(RejectionReason.Compacted, "offset 1 of topic 't' was removed: the first offset there is 3"),
            _bus.State.Ask(new EventsQuery("t", Offset.First, 1, 1)).Rejection);
    }

    private Published PublishIds(params string[] ids) => (Published)_bus.Do(new Publish("t", [.. ids.Select(id => EventOf("", id))]));
}
