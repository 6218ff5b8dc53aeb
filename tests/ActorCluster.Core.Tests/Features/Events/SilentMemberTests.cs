using ActorCluster.Core.Events;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>Member "a" may hold an event of key "held" for an hour, and says nothing more. Member "b" keeps asking.</summary>
public sealed class SilentMemberTests
{
    private const int SessionTimeoutMs = 10_000;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 40).Select(i => $"k{i}")];

    private readonly EventBus _bus = new() { StandsIn = true };
    private readonly long _silentFrom;
    private readonly int _keysOfA;

    public SilentMemberTests()
    {
        _bus.Configure(new() { RedeliverAfterMs = 3_600_000, SessionTimeoutMs = SessionTimeoutMs });
        _bus.Publish("held");
        _bus.Take("a");
        _silentFrom = _bus.Now + SessionTimeoutMs;
        _bus.Publish([.. Keys, "held"]);
        _bus.Now = _silentFrom - 1;
        _keysOfA = Keys.Length - Finish("b");
        Assert.InRange(_keysOfA, 1, Keys.Length - 1);
    }

    private ReceiveDue DueForB => _bus.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", "b"));

    [Fact]
    public void Another_member_gets_its_free_keys_after_the_session_timeout_but_not_the_held_one()
    {
        Assert.Equal(_silentFrom, DueForB.StandInAtUnixMs);
        _bus.Now = _silentFrom;

        Assert.Equal(_keysOfA, Finish("b"));
        Assert.Equal((2, long.MaxValue), (_bus.Group.Lag, DueForB.StandInAtUnixMs));
    }

    [Fact]
    public void It_can_still_acknowledge_its_event_and_then_has_its_keys_again()
    {
        _bus.Now = _silentFrom;
        Finish("b");

        _bus.Acknowledge("a", 1);
        _bus.Publish(Keys);
        Assert.Equal(Keys.Length - _keysOfA, _bus.Take("b").Count(each => each.Event.Key != "held"));
    }

    [Fact]
    public void Entries_of_earlier_releases_leave_its_keys_alone()
    {
        (_bus.Now, _bus.StandsIn) = (_silentFrom, false);
        Assert.Empty(_bus.Take("b"));
    }

    private int Finish(string member)
    {
        long[] offsets = [.. _bus.Take(member).Select(each => each.Event.Offset.Value)];
        _bus.Acknowledge(member, offsets);
        return offsets.Length;
    }
}
