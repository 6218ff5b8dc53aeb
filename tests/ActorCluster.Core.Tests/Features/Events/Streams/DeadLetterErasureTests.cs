using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class DeadLetterErasureTests
{
    private readonly EventBus _bus = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_erasure_takes_a_dead_letter_that_is_older_than_the_index(bool isBeingRedriven)
    {
        FailAnnAndBob(LogFormat.RunningWork);
        if (isBeingRedriven)
        {
            _bus.Do(new RedriveGroup("t", "g", []));
        }

        IndexAndEraseAnn("t");

        Assert.Equal(["", "bob"], KeysIn("dead"));
    }

    [Fact]
    public void An_erasure_takes_the_dead_letter_of_a_dead_letter_and_leaves_other_events_of_the_key()
    {
        FailAnnAndBob(LogFormat.RunningWork);
        _bus.Do(new Publish("dead", [EventBus.EventOf("ann")]));
        FailAllOfDead("deader");

        IndexAndEraseAnn("t");

        Assert.Equal(["", "bob", "ann"], KeysIn("deader"));
    }

    [Fact]
    public void An_erasure_ends_if_dead_letters_return_to_their_topic()
    {
        FailAnnAndBob(LogFormat.RunningWork);
        FailAllOfDead("t");

        IndexAndEraseAnn("t");

        Assert.Equal(["", "bob", "", "bob"], KeysIn("t"));
        Assert.Equal(["", "bob"], KeysIn("dead"));
    }

    [Fact]
    public void A_discarded_dead_letter_that_is_older_than_the_index_can_be_erased_in_its_own_topic()
    {
        FailAnnAndBob(LogFormat.RunningWork);
        _bus.Do(new RedriveGroup("t", "g", [], Discard: true));
        IndexAndEraseAnn("t");

        IndexAndEraseAnn("dead");

        Assert.Equal(["", "bob"], KeysIn("dead"));
    }

    /// <summary>Members of release 0.8 apply the same entry, and must have the same events.</summary>
    [Fact]
    public void An_erasure_leaves_a_dead_letter_that_is_older_than_the_index_until_the_members_agree()
    {
        FailAnnAndBob(LogFormat.Archives);

        IndexAndEraseAnn("t");

        Assert.Equal(["ann", "bob"], KeysIn("dead"));
    }

    private void FailAnnAndBob(int format)
    {
        _bus.Do(new AgreeOnFormat(format));
        _bus.Configure(new() { MaxAttempts = 1, DeadLetterTopic = "dead" });
        _bus.Publish("ann", "bob");
        _bus.Take("a");
        _bus.Do(_bus.Settle("a", Settlement.Refuse, 1, 2));
    }

    private void FailAllOfDead(string deadLetterTopic)
    {
        _bus.Do(new ConfigureGroup("dead", "g", new() { MaxAttempts = 1, DeadLetterTopic = deadLetterTopic }));
        while (_bus.Do(new ReceiveEvents("dead", "g", "a", 1)) is Received { Events: [var next] } received)
        {
            _bus.Do(new SettleEvents("dead", "g", "a", received.Generation, Settlement.Refuse, [next.Event.Offset.Value]));
        }
    }

    private void IndexAndEraseAnn(string topic)
    {
        _bus.Do(new ConfigureTopic(topic, new() { IndexByKey = true }));
        _bus.Do(new EraseStream(topic, "ann"));
    }

    private IEnumerable<string> KeysIn(string topic) => _bus.Read(topic).Select(each => each.Key);
}
