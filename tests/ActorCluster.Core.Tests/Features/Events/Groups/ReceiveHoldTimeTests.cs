using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>How long a member keeps the events that it was handed.</summary>
public sealed class ReceiveHoldTimeTests
{
    private readonly EventBus _bus = new();

    public ReceiveHoldTimeTests() => _bus.Publish("k");

    [Theory]
    [InlineData(false, 2000, 7000, 2000)]
    [InlineData(true, 2000, 7000, 2000)]
    [InlineData(false, 0, 7000, 7000)]
    [InlineData(true, 0, 7000, 5000)]
    [InlineData(false, 0, 0, 30_000)]
    public void The_time_of_the_request_comes_before_the_options_of_the_group_and_those_before_the_setting(
        bool hasOptions, long requestedMs, long settingMs, long expectedMs)
    {
        _bus.Configure(hasOptions ? new() { RedeliverAfterMs = 5000 } : new());
        var receive = new ReceiveEvents("t", "g", "a", 1) { RedeliverAfterMs = requestedMs, FallbackRedeliverAfterMs = settingMs };

        var received = Assert.IsType<Received>(_bus.Do(receive));

        Assert.Equal(expectedMs, received.RedeliverAfterMs);
        Assert.Equal(_bus.Now + expectedMs, _bus.Ask<TopicDuties>(new TopicDutiesQuery()).RedeliveryAtUnixMs);
    }

    [Fact]
    public void An_exclusive_member_keeps_its_events_from_a_receive_until_its_deadline()
    {
        _bus.Do(new FetchGroup("t", "g", "exclusive", 10, 2000));

        _bus.Now += 1999;
        Assert.Empty(_bus.Take("a"));

        _bus.Now++;
        Assert.Equal("1", _bus.Receive("a"));
    }
}
