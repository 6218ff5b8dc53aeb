using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;
using Xunit;
using WireEvent = ActorCluster.Client.Wire.Topics.Event;

namespace ActorCluster.Tests.Client.Streams;

public sealed class RecentStreamsTests
{
    private readonly RecentStreams _recent = new();

    [Theory]
    [InlineData(true, 1, 2, 3)]
    [InlineData(false, 2, 3)]
    [InlineData(false, 1, 3, 4)]
    [InlineData(false, 1, 0)]
    public void Only_a_stream_without_a_gap_is_found(bool isFound, params int[] versions)
    {
        _recent.Loaded([], throughOffset: 0);
        _recent.Add([.. versions.Select((version, index) => EventAt(index + 1, version))]);

        Assert.Equal(isFound, _recent.Find(["k"]) is not null);
    }

    [Fact]
    public void An_event_from_before_the_first_load_may_be_erased_and_is_not_kept()
    {
        _recent.Add([EventAt(1, version: 1)]);
        Assert.Null(_recent.Find(["k"]));

        _recent.Loaded([], throughOffset: 2);
        _recent.Add([EventAt(2, version: 1)]);
        Assert.Null(_recent.Find(["k"]));
    }

    [Fact]
    public void A_stream_that_was_loaded_is_loaded_from_then_on()
    {
        _recent.Loaded([], throughOffset: 0);
        _recent.Add([EventAt(1, version: 1)]);
        _recent.Loaded(["k"], throughOffset: 3);
        _recent.Add([EventAt(2, version: 2)]);

        Assert.Null(_recent.Find(["k"]));
    }

    private static Event EventAt(long offset, long version)
    {
        var wire = new WireEvent { Key = "k", Offset = offset };
        return version == 0 ? new Event(wire) : new StreamEvent(wire, version);
    }
}
