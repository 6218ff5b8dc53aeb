using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>The member "old" handles "placed" and ignores "paid". The member "new" handles both.</summary>
public sealed class IgnoredTypesTests
{
    private readonly EventBus _bus = new();

    public IgnoredTypesTests()
    {
        _bus.Do(new AgreeOnFormat(LogFormat.RunningWork));
        _bus.Configure(new() { BackoffMs = 0, MaxAttempts = 0 });
        Declare("old");
        _bus.Take("old");
    }

    [Fact]
    public void An_ignored_event_wakes_no_member_is_no_lag_and_is_passed_by_the_next_receive()
    {
        _bus.Reload();
        Publish("paid");

        Assert.False(IsDue("old"));
        Assert.Equal((1, 0), (_bus.Group.Position, _bus.Group.Lag));

        Publish("placed");

        Assert.True(IsDue("old"));
        Assert.Equal("2", _bus.Receive("old"));
    }

    [Theory]
    [InlineData("unknown", "{}")]
    [InlineData("paid", "null")]
    [InlineData("paid", "")]
    public void Unknown_types_and_tombstones_are_delivered(string type, string data)
    {
        Publish(type, data: data);

        Assert.True(IsDue("old"));
        Assert.Equal("1", _bus.Receive("old"));
    }

    [Fact]
    public void A_member_that_has_crashed_passes_nothing()
    {
        Publish("paid");
        _bus.Now += 20_000;
        _bus.Do(new MaintainTopic("t"));
        Publish("paid");

        Assert.Equal(2, _bus.Group.Lag);
        Assert.Equal("1 2", StartNew());
    }

    [Fact]
    public void A_paused_group_passes_nothing()
    {
        _bus.Do(new PauseGroup("t", "g", true));
        Publish("paid");
        _bus.Take("old");
        Leave("old");
        _bus.Do(new PauseGroup("t", "g", false));

        Assert.Equal("1", StartNew());
    }

    [Fact]
    public void An_event_behind_a_failing_one_of_its_key_waits_for_the_fix()
    {
        Publish("placed");
        _bus.Take("old");
        Publish("paid");
        _bus.Take("old");
        _bus.Refuse("old", 1);
        Leave("old");

        Assert.Equal("1x2 2", StartNew());
    }

    [Fact]
    public void A_member_that_stops_leaves_the_events_that_came_during_its_last_handler()
    {
        Publish("placed");
        _bus.Take("old");
        Publish("paid", "other");
        _bus.Now++;
        _bus.Acknowledge("old", 1);
        Leave("old");

        Assert.Equal("2", StartNew());
    }

    [Fact]
    public void An_idle_member_passes_its_events_when_it_leaves()
    {
        Publish("paid");
        Leave("old");
        Publish("paid");

        Assert.Equal("2", StartNew());
    }

    [Fact]
    public void A_member_without_a_declaration_ignores_nothing()
    {
        _bus.Take("plain");
        Publish("paid", key: "");

        Assert.Equal("1", _bus.Receive("plain"));
    }

    [Fact]
    public void Rollouts_and_rollbacks_pass_an_event_only_while_the_old_version_runs_alone()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(20, 500)))
        {
            new IgnoredTypesTests().Simulate(seed);
        }
    }

    private void Simulate(int seed)
    {
        var random = new Rng((ulong)seed);
        HashSet<string> running = ["old"];
        Dictionary<long, string> owed = [];
        for (var step = 1; step <= 200; step++)
        {
            _bus.Now += random.Between(0, 5);
            var member = random.Between(0, 1) == 0 ? "old" : "new";
            var action = random.Between(0, 9);
            if (action < 4)
            {
                var type = action < 2 ? "placed" : "paid";
                owed[Publish(type, $"k{random.Between(0, 4)}")] = type;
                continue;
            }

            if (running.Add(member))
            {
                Declare(member);
                _bus.Reload();
            }

            owed = running.Contains("new") ? owed : owed.Where(each => each.Value == "placed").ToDictionary();
            if (action == 9)
            {
                Leave(member);
                running.Remove(member);
            }
            else
            {
                Handle(member, ticket: action < 7 ? step : 0);
            }
        }

        Declare("new");
        Leave("old");
        Assert.True(!owed.Keys.Except(_bus.Take("new").Select(each => each.Event.Offset.Value)).Any(), $"seed {seed} loses an event");

        void Handle(string member, long ticket)
        {
            var received = (Received)_bus.Do(ReceiveNext.Of("t", "g", member, ticket, 0));
            foreach (var (each, _) in received.Events)
            {
                Assert.True(member == "new" || each.Type == "placed", $"seed {seed} delivers an ignored event");
                owed.Remove(each.Offset.Value);
                _bus.Do(new SettleEvents("t", "g", member, received.Generation, Settlement.Acknowledge, [each.Offset.Value]));
            }
        }
    }

    private void Declare(string member)
    {
        var old = new DeclareInterest("t", "g", member, null, ["placed"]) { IgnoredTypes = ["paid"] };
        _bus.Do(member == "old"
            ? ChangeCoding.DecodeIgnoredTypes(ChangeCoding.Encode(old))
            : new DeclareInterest("t", "g", member, null, ["placed", "paid"]));
    }

    private string StartNew()
    {
        Declare("new");
        return _bus.Receive("new");
    }

    private void Leave(string member) => _bus.Do(new LeaveGroup("t", "g", member));

    private bool IsDue(string member) => _bus.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", member)).AtUnixMs <= _bus.Now;

    private long Publish(string type, string key = "k", string data = "{}") =>
        ((Published)_bus.Do(new Publish("t", [new NewEvent(type, key, Encoding.UTF8.GetBytes(data))]))).Last.Value;
}
