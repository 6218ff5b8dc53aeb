using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

public sealed class MemberInterestsTests
{
    private static readonly GroupFilter Deposits = new() { Types = ["in"] };

    private readonly EventBus _bus = new();

    public MemberInterestsTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.SafeDeployments));
        _bus.Configure(new());
    }

    [Fact]
    public void A_filter_that_was_removed_from_the_code_ends_with_its_last_member()
    {
        Start("old", Deposits);
        Stop("old");
        Publish("out", "in");

        Assert.Equal("1 2", Start("new", filter: null));
        Assert.Null(_bus.Group.Options.Filter);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_old_instance_that_restarts_keeps_nothing_from_the_new_one(bool reloads)
    {
        Start("new", filter: null);
        Start("old", Deposits);
        Publish([.. Enumerable.Repeat("out", 8)]);

        Assert.Equal("", Drain("old"));
        if (reloads)
        {
            _bus.Reload();
        }

        Assert.Equal("1 2 3 4 5 6 7 8", Drain("new"));
    }

    [Fact]
    public void After_a_rollback_the_old_filter_applies_again()
    {
        Start("new", GroupFilter.Empty);
        Start("old", Deposits);
        Stop("new");

        Publish("out", "in");

        Assert.Equal(1, _bus.Group.Position);
        Assert.Equal("2", Drain("old"));
    }

    [Fact]
    public void Events_wait_a_while_for_a_member_that_an_outage_has_dismissed()
    {
        Start("new", GroupFilter.Empty);
        Start("old", Deposits);
        _bus.Now += 3_600_000;
        _bus.Do(new MaintainTopic("t"));
        Assert.Equal("", Drain("old"));
        Publish("out");
        Assert.Equal("", Drain("old"));
        Assert.Equal("1", Drain("new") + Drain("old") + Drain("new"));
        Assert.Equal(1, _bus.Group.Position);

        Publish("out");
        for (var seconds = 0; seconds < 80; seconds += 5)
        {
            _bus.Now += 5000;
            Assert.Equal("", Drain("old"));
        }

        Assert.Equal(0, _bus.Group.Lag);
    }

    [Fact]
    public void An_event_goes_to_a_member_that_has_a_method_for_it()
    {
        Start("old", filter: null, "in");
        Start("new", filter: null, "in", "out");
        Publish([.. Enumerable.Repeat("out", 8)]);

        Assert.Equal("", Drain("old"));
        Assert.Equal("1 2 3 4 5 6 7 8", Drain("new"));
    }

    [Fact]
    public void An_operator_filters_for_members_that_declare_no_filter()
    {
        Start("a", filter: null);
        _bus.Configure(new() { Filter = Deposits });
        Publish("out", "in");

        Assert.Equal("2", Drain("a"));
    }

    [Fact]
    public void A_member_of_an_earlier_release_keeps_its_stored_filter_for_itself()
    {
        Start("new", GroupFilter.Empty);
        _bus.Configure(new() { Filter = Deposits });
        _bus.Take("undeclared");
        Publish([.. Enumerable.Repeat("out", 8)]);

        Assert.Equal("", Drain("undeclared"));
        Assert.Equal("1 2 3 4 5 6 7 8", Drain("new"));
    }

    /// <summary>Takes the steps of a consumer that starts.</summary>
    /// <returns>The offsets that it gets when it joins.</returns>
    private string Start(string member, GroupFilter? filter, params string[] handledTypes)
    {
        _bus.Do(ChangeCoding.DecodeInterest(ChangeCoding.Encode(new DeclareInterest("t", "g", member, filter, handledTypes))));
        if (filter is not null)
        {
            _bus.Configure(new() { Filter = filter });
        }

        return Drain(member);
    }

    private void Stop(string member) => _bus.Do(new LeaveGroup("t", "g", member));

    private void Publish(params string[] types) =>
        _bus.Do(new Publish("t", [.. types.Select((type, i) => new NewEvent(type, $"k{i}", new byte[1]))]));

    private string Drain(string member)
    {
        long[] offsets = [.. _bus.Take(member).Select(each => each.Event.Offset.Value)];
        if (offsets.Length > 0)
        {
            _bus.Acknowledge(member, offsets);
        }

        return string.Join(' ', offsets);
    }
}
