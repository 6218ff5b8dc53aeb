using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>How many declarations a group keeps, and from when until when each one counts.</summary>
public sealed class DeclarationTests
{
    private const long MinuteMs = 60_000;

    private static readonly GroupFilter Deposits = new() { Types = ["in"] };

    private readonly EventBus _bus = new();

    public DeclarationTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.RunningWork));
        _bus.Configure(new());
    }

    [Fact]
    public void A_group_with_a_thousand_declarations_takes_another_only_from_one_of_those_members()
    {
        // Each entry looks at all declarations, so only the last one goes through the log.
        var interests = _bus.State.Context.Get<EventStore>().TopicOf("t").Groups["g"].Interests;
        for (var i = 1; i < 1000; i++)
        {
            interests.Set($"m{i}", new(filter: null, [], []));
        }

        Declare("m1000", filter: null);

        var rejection = _bus.Try(new DeclareInterest("t", "g", "one more", null, [])).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains("1000 members", rejection?.Message);
        Assert.Null(_bus.Try(new DeclareInterest("t", "g", "m1", Deposits, [])).Rejection);
    }

    [Fact]
    public void A_declared_filter_passes_the_very_next_event_that_is_published()
    {
        _bus.Take("a");
        Publish("out");
        _bus.Take("a");
        _bus.Acknowledge("a", 1);

        Declare("a", Deposits);
        Publish("out");

        Assert.Equal((2, 0), (_bus.Group.Position, _bus.Group.Lag));
    }

    [Fact]
    public void A_filter_still_counts_as_declared_when_a_second_instance_declares_it()
    {
        Declare("a", Deposits);
        _bus.Configure(new() { Filter = Deposits });

        Declare("b", Deposits);

        Assert.True(_bus.Group.HasDeclaredFilter);
    }

    [Theory]
    [InlineData(MinuteMs - 1, 1)]
    [InlineData(MinuteMs, 0)]
    public void Events_wait_for_a_minute_for_a_member_that_has_declared_and_never_joins(long elapsedMs, long lag)
    {
        Declare("old", Deposits);
        _bus.Take("old");
        Declare("new", GroupFilter.Empty);
        Publish("out");

        _bus.Now += elapsedMs;

        Assert.Empty(_bus.Take("old"));
        Assert.Equal(lag, _bus.Group.Lag);
    }

    [Theory]
    [InlineData(MinuteMs - 1, 1)]
    [InlineData(MinuteMs, 0)]
    public void The_minute_of_a_member_that_has_declared_after_joining_begins_with_its_dismissal(long elapsedMs, long lag)
    {
        Declare("old", Deposits);
        _bus.Take("new");
        Declare("new", GroupFilter.Empty);
        Publish("out");
        _bus.Now += GroupOptions.Default.SessionTimeoutMs;
        _bus.Take("old");
        Assert.Equal("old", Assert.Single(_bus.Group.Members).Member);

        _bus.Now += elapsedMs;

        Assert.Empty(_bus.Take("old"));
        Assert.Equal(lag, _bus.Group.Lag);
    }

    [Fact]
    public void A_fetch_that_ends_a_declaration_wakes_the_member_that_now_gets_its_events()
    {
        _bus.Configure(new() { RedeliverAfterMs = 2 * MinuteMs });
        _bus.Do(new DeclareInterest("t", "g", "old", null, ["in"]));
        _bus.Do(new DeclareInterest("t", "g", "new", null, ["out"]));
        Publish("in");
        Publish("out");
        Assert.Equal("1", _bus.Receive("old"));
        _bus.Now += MinuteMs;

        var applied = _bus.Try(new FetchGroup("t", "g", "alone", 1, 1000));

        Assert.Equal("t", Assert.Single(applied.Changes.Topics).Topic);
        Assert.Equal("2", _bus.Receive("old"));
    }

    private void Declare(string member, GroupFilter? filter) => _bus.Do(new DeclareInterest("t", "g", member, filter, []));

    private void Publish(string type) => _bus.Do(new Publish("t", [new NewEvent(type, "", new byte[1])]));
}
