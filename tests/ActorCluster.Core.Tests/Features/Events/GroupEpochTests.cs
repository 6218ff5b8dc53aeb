using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class GroupEpochTests
{
    private readonly EventBus _bus = new();

    public GroupEpochTests() => _bus.Publish("a", "b", "c", "d");

    [Fact]
    public void Only_a_group_that_handles_events_again_gets_a_new_epoch()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Known));
        Assert.Equal((1, 1), (EpochOf("g"), EpochOf("other")));

        _bus.Do(new SeekGroup("t", "g", StartAt.First));
        _bus.Reload();
        Assert.Equal((2, 1), (EpochOf("g"), EpochOf("other")));

        _bus.Do(new DeleteGroup("t", "other"));
        Assert.Equal((2, 3), (EpochOf("g"), EpochOf("other")));

        _bus.Publish("e");
        _bus.Do(new SeekGroup("t", "g", StartAt.Last));
        Assert.Equal(2, EpochOf("g"));
    }

    [Fact]
    public void A_log_of_release_0_8_has_no_epochs()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.Archives));
        Assert.Equal(0, EpochOf("g"));
        _bus.Do(new SeekGroup("t", "g", StartAt.First));

        _bus.Do(new AgreeOnFormat(LogFormat.Known));
        Assert.Equal(1, EpochOf("g"));
    }

    private int EpochOf(string group)
    {
        var received = (Received)_bus.Do(new ReceiveEvents("t", group, "m", 1));
        Assert.Single(received.Events);
        return (int)received.Epoch;
    }
}
