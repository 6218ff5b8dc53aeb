using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class RepeatedSettlingTests
{
    private readonly EventBus _bus = new();

    [Fact]
    public void A_copy_of_a_refusal_that_enters_the_log_after_the_next_delivery_changes_nothing()
    {
        _bus.Configure(new() { MaxAttempts = 2, BackoffMs = 0 });
        _bus.Publish("k");
        _bus.Receive("m");
        var refusal = _bus.Settle("m", Settlement.Refuse, 1) with { Deliveries = [1] };
        _bus.Do(refusal);
        Assert.Equal("1x2", _bus.Receive("m"));

        Assert.Equal([1], ((TopicChanged)_bus.Do(refusal)).NotHeld);
        Assert.Equal((0, 1), (_bus.Group.DeadLetters, _bus.Group.Members[0].Held));
    }

    [Theory]
    [InlineData(false, "2 3 1")]
    [InlineData(true, "2 3")]
    public void An_ascending_answer_has_no_redriven_event_behind_later_ones(bool isAscending, string offsets)
    {
        _bus.Publish("k", "k", "k");
        _bus.Receive("m");
        _bus.Do(_bus.Settle("m", Settlement.DeadLetter, 1));
        _bus.Do(new RedriveGroup("t", "g", []));

        var received = (Received)_bus.Do(new ReceiveEvents("t", "g", "m", 10) { IsAscending = isAscending });

        Assert.Equal(offsets, string.Join(' ', received.Events.Select(each => each.Event.Offset)));
    }
}
