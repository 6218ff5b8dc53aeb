using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>An exclusive member's events expire, are erased, or meet a new filter.</summary>
public sealed class ExclusivePassingTests
{
    private const long LifeMs = 10;

    private static readonly GroupOptions OnlyWanted = new() { Filter = new() { KeyPrefix = "wanted" } };

    private readonly EventBus _bus = new();

    [Fact]
    public void An_expired_event_is_counted_once_and_only_if_the_filter_wants_it()
    {
        _bus.Configure(OnlyWanted);
        PublishExpiring("wanted", "other");
        _bus.Now += LifeMs;

        Assert.Equal("", Fetch("a"));
        Assert.Equal("", Fetch("a"));
        Assert.Equal((2, 1), (_bus.Group.Position, _bus.Group.Expired));
    }

    [Fact]
    public void A_fetch_finishes_an_expired_event_that_a_sharing_member_has_given_back()
    {
        PublishExpiring("x");
        TakeAndRelease();
        _bus.Now += LifeMs;

        Assert.Equal("", Fetch("a"));
        Assert.Equal((1, 0, 1), (_bus.Group.Position, _bus.Group.Lag, _bus.Group.Expired));
    }

    [Fact]
    public void The_group_is_free_once_a_repeated_fetch_finds_all_its_events_expired()
    {
        PublishExpiring("x");
        Assert.Equal("1", Fetch("a"));
        _bus.Now += LifeMs;

        Assert.Equal("", Fetch("a"));

        _bus.Publish("y");
        Assert.Equal("2", Fetch("b"));
    }

    [Fact]
    public void The_group_is_free_once_a_new_filter_has_passed_all_fetched_events()
    {
        _bus.Publish("other");
        Assert.Equal("1", Fetch("a"));

        _bus.Configure(OnlyWanted);

        _bus.Publish("wanted");
        Assert.Equal("2", Fetch("b"));
    }

    [Fact]
    public void The_group_is_free_once_an_erasure_has_moved_it_past_all_fetched_events()
    {
        _bus.Do(new ConfigureTopic("t", new() { IndexByKey = true }));
        _bus.Publish("x");
        TakeAndRelease();
        Assert.Equal("1", Fetch("a"));

        _bus.Do(new EraseStream("t", "x"));

        _bus.Publish("y");
        Assert.Equal("2", Fetch("b"));
    }

    private void PublishExpiring(params string[] keys) =>
        _bus.Do(new Publish("t", [.. keys.Select(key => EventBus.EventOf(key) with { ExpiresAfterMs = LifeMs })]));

    private void TakeAndRelease()
    {
        _bus.Take("sharing");
        _bus.Do(_bus.Settle("sharing", Settlement.Release, 1));
    }

    private string Fetch(string member) =>
        string.Join(' ', ((Fetched)_bus.Do(new FetchGroup("t", "g", member, 10, 1000))).Events.Select(each => each.Offset));
}
