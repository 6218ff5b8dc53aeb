using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Filters, delays, expiry and pauses.</summary>
public sealed class RoutingTests
{
    private readonly EventBus _bus = new();

    [Theory]
    [InlineData("order.*", "", "", "1 2")]
    [InlineData("*.paid|invoice", "", "", "2 3")]
    [InlineData("o*r*d", "", "", "1 2")]
    [InlineData("order", "", "", "")]
    [InlineData("", "eu/", "", "1 3")]
    [InlineData("", "", "$.total >= 100", "2")]
    [InlineData("", "", "$.lines[0].sku = 'a'", "1")]
    [InlineData("", "", "@headers.region = 'eu'", "3")]
    [InlineData("order.*", "eu/", "$.total < 100", "1")]
    public void A_group_gets_the_events_that_meet_its_filter(string types, string prefix, string where, string expected)
    {
        _bus.Configure(new() { Filter = new() { Types = Parts(types), KeyPrefix = prefix, Where = Parts(where) } });
        _bus.Do(new Publish("t",
        [
            Json("order.placed", "eu/1", """{"total": 99.5, "lines": [{"sku": "a"}]}"""),
            Json("order.paid", "us/2", """{"total": 1e2}"""),
            Json("invoice", "eu/3", "not JSON") with { Headers = new Dictionary<string, string> { ["region"] = "eu" } },
        ]));
        _bus.Reload();
        Assert.Equal(expected, _bus.Receive("a"));
        _bus.Do(_bus.Settle("a", Settlement.Acknowledge) with { UpTo = 3 });
        Assert.Equal((3, 0), (_bus.Group.Position, _bus.Group.Lag));
    }

    [Fact]
    public void Filtered_events_are_passed_within_the_entry_that_publishes_them()
    {
        _bus.Configure(new() { Filter = new() { KeyPrefix = "wanted" } });
        _bus.Take("a");
        _bus.Publish(Enumerable.Repeat("other", 5000));
        Assert.Equal((5000, 0), (_bus.Group.Position, _bus.Group.Lag));
        Assert.True(_bus.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", "a")).AtUnixMs > _bus.Now);
    }

    [Theory]
    [InlineData("order.#", "", "type 1, \"order.#\": at position 7")]
    [InlineData("", "$.a = 1|$.total ~ 1", "condition 2, \"$.total ~ 1\": at position 9")]
    [InlineData("", "total > 1", "at position 1")]
    [InlineData("", "@item.a = 1", "only for read models")]
    public void A_bad_filter_is_refused_with_its_position(string types, string where, string message)
    {
        var options = new GroupOptions { Filter = new() { Types = Parts(types), Where = Parts(where) } };
        Assert.Contains(message, _bus.Try(new ConfigureGroup("t", "g", options)).Rejection?.Message);
    }

    [Fact]
    public void Delayed_events_enter_the_topic_in_the_order_of_their_times_and_hold_up_nothing()
    {
        _bus.Do(new Publish("t", [Json("last", "k", "1")]) { DelayMs = 500 });
        _bus.Do(new Publish("t", [Json("second", "k", "1"), Json("third", "k", "1")]) { DeliverAtUnixMs = _bus.Now + 100 });
        _bus.Do(new Publish("t", [Json("first", "k", "1")]));
        _bus.Reload();
        Assert.Equal([("t", _bus.Now + 100)], _bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance);
        foreach (var (stepMs, types) in new[] { (99, "first"), (1, "first second third"), (400, "first second third last") })
        {
            _bus.Now += stepMs;
            _bus.Do(new MaintainTopic("t"));
            Assert.Equal(types, string.Join(' ', _bus.Read("t").Select(each => each.Type)));
        }

        Assert.Empty(_bus.Ask<TopicDuties>(new TopicDutiesQuery()).Maintenance);
    }

    [Fact]
    public void A_repeated_delayed_event_is_stored_once_and_goes_with_its_topic()
    {
        var later = new Publish("t", [EventBus.EventOf("k", id: "m")]) { DelayMs = 100 };
        _bus.Do(later);
        Assert.Equal(1, ((Published)_bus.Do(later)).Duplicates);
        _bus.Now += 100;
        _bus.Do(new MaintainTopic("t"));
        Assert.Single(_bus.Read("t"));

        _bus.Do(later with { Events = [EventBus.EventOf("k")] });
        _bus.Do(new DeleteTopic("t"));
        _bus.Now += 100;
        _bus.Try(new MaintainTopic("t"));
        Assert.Empty(_bus.Read("t"));
    }

    [Fact]
    public void An_expired_event_is_counted_and_not_handed_out_again()
    {
        _bus.Do(new Publish("t", [Expiring("x", 100), Expiring("x", 0), Expiring("y", 50)]));
        Assert.Equal("1", _bus.Receive("a", max: 1));
        _bus.Refuse("a", 1, delayMs: 0);
        _bus.Now += 100;
        Assert.Equal("2", _bus.Receive("a"));
        _bus.Acknowledge("a", 2);
        _bus.Reload();
        Assert.Equal((3, 2), (_bus.Group.Position, _bus.Group.Expired));
    }

    [Fact]
    public void An_exclusive_member_passes_filtered_and_expired_events_too()
    {
        _bus.Configure(new() { Filter = new() { KeyPrefix = "x" } });
        _bus.Do(new Publish("t", [Expiring("x", 10), Expiring("y", 0), Expiring("x", 0), Expiring("y", 0)]));
        _bus.Now += 10;
        Assert.Equal(3, Assert.Single(((Fetched)_bus.Do(new FetchGroup("t", "g", "a", 10, 1000))).Events).Offset.Value);
        _bus.Do(new AcknowledgeGroup("t", "g", "a", new(3)));
        Assert.Equal((4, 1), (_bus.Group.Position, _bus.Group.Expired));
    }

    [Fact]
    public void A_paused_group_can_settle_and_gets_nothing_until_it_is_resumed()
    {
        _bus.Publish("x", "y");
        Assert.Equal("1", _bus.Receive("a", max: 1));
        _bus.Do(new PauseGroup("t", "g", true));
        _bus.Reload();
        _bus.Acknowledge("a", 1);
        Assert.Equal("", _bus.Receive("a"));
        _bus.Do(new PauseGroup("t", "g", false));
        Assert.Equal("2", _bus.Receive("a"));
        Assert.Equal(RejectionReason.NotFound, _bus.Try(new PauseGroup("t", "other", true)).Rejection?.Reason);
    }

    private static string[] Parts(string text) => text.Split('|', StringSplitOptions.RemoveEmptyEntries);

    private static NewEvent Json(string type, string key, string data) => new(type, key, Encoding.UTF8.GetBytes(data));

    private static NewEvent Expiring(string key, long afterMs) => EventBus.EventOf(key) with { ExpiresAfterMs = afterMs };
}
