using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class RedriveTests
{
    private const string DeadLetterTopic = "t.g.dead";

    private readonly EventBus _bus = new();

    public RedriveTests() => _bus.Do(new AgreeOnFormat(LogFormat.RunningWork));

    [Fact]
    public void Dead_letters_of_a_key_come_back_in_the_order_of_their_offsets()
    {
        MakeDeadLetters("x", "x", "x");

        _bus.Do(new RedriveGroup("t", "g", [3, 1, 2, 1]));

        Assert.Equal("1 2 3", _bus.Receive("a"));
    }

    [Theory]
    [InlineData(false, 2, 1, "2 3")]
    [InlineData(true, 3, 0, "")]
    public void Only_a_redrive_counts_an_event_without_original_and_copy_as_gone(bool discard, int count, int gone, string delivered)
    {
        MakeDeadLetters("x", "y", "z");
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 2 }));
        _bus.Do(new DeleteTopic(DeadLetterTopic));

        var redriven = (TopicChanged)_bus.Do(new RedriveGroup("t", "g", [], discard));

        Assert.Equal((count, gone), (redriven.Count, redriven.Gone));
        Assert.Equal(delivered, _bus.Receive("a"));
    }

    [Fact]
    public void The_original_is_delivered_while_the_topic_has_it()
    {
        MakeDeadLetters("x");

        _bus.Do(new RedriveGroup("t", "g", []));

        Assert.Empty(Assert.Single(_bus.Take("a")).Event.Headers);
    }

    [Fact]
    public void The_copy_is_delivered_once_compaction_has_replaced_the_original()
    {
        _bus.Do(new ConfigureTopic("t", new() { Compact = true, MaxCompactionLagMs = 100 }));
        MakeDeadLetters("x", "x");
        _bus.Now += 100;
        _bus.Do(new MaintainTopic("t"));

        _bus.Do(new RedriveGroup("t", "g", [1]));

        var delivered = Assert.Single(_bus.Take("a")).Event;
        Assert.Equal((1, "x", "1"), (delivered.Offset.Value, delivered.Key, delivered.Headers["dead-letter-offset"]));
    }

    [Fact]
    public void Beyond_100000_dead_letters_the_group_forgets_the_oldest_one_that_blocks_no_key()
    {
        _bus.Configure(new() { BlockKey = true });
        MakeDeadLetters("blocked", "", "");
        AddPlaceholders(100_000 - 4, areBlocking: false);

        MakeDeadLetters("");
        Assert.Equal(100_000, _bus.Group.DeadLetters);

        MakeDeadLetters("");
        Assert.Equal(100_000, _bus.Group.DeadLetters);
        Assert.Equal(RejectionReason.NotFound, _bus.Try(new RedriveGroup("t", "g", [2])).Rejection?.Reason);
        _bus.Do(new RedriveGroup("t", "g", [1, 3]));
        Assert.Equal("1 3", _bus.Receive("a"));
    }

    [Fact]
    public void The_group_forgets_no_dead_letter_while_all_of_them_block_their_keys()
    {
        _bus.Configure(new() { BlockKey = true });
        _bus.Publish("x");
        _bus.Take("a");
        AddPlaceholders(100_000, areBlocking: true);

        _bus.Do(_bus.Settle("a", Settlement.DeadLetter, 1));

        Assert.Equal(100_001, _bus.Group.DeadLetters);
    }

    private void MakeDeadLetters(params string[] keys)
    {
        _bus.Publish(keys);
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.DeadLetter) with { UpTo = long.MaxValue });
    }

    /// <summary>Fills the group's list with offsets far after the topic's end. So many real dead letters would take too long.</summary>
    private void AddPlaceholders(int count, bool areBlocking)
    {
        var group = _bus.State.Context.Get<EventStore>().TopicOf("t").Groups["g"];
        var copy = new DeadLetter(DeadLetterTopic, 1, GroupMembers.NoKey);
        foreach (var offset in Enumerable.Range(1_000_000, count))
        {
            group.DeadLetters.Add(offset, copy);
            if (areBlocking)
            {
                group.Backlog.Add(new OpenEvent(offset, key: (ulong)offset) { IsBlocking = true });
            }
        }
    }
}
