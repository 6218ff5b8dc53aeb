using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>The only group has consumed all ten events, and both members have a read model that has consumed none.</summary>
public sealed class ProjectionPositionsTests
{
    private readonly EventBus _bus = new();

    public ProjectionPositionsTests()
    {
        SetMembers("a", "b");
        _bus.Agree();
        _bus.Do(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        Report("a", 0);
        Report("b", 0);
        _bus.Publish(Enumerable.Repeat("", 10));
        _bus.Do(new ConfigureGroup("t", "g", new(), StartAt.Now));
    }

    private long Removed => _bus.Topic.FirstOffset - 1;

    [Fact]
    public void The_slowest_copy_counts_until_its_member_is_removed()
    {
        Assert.Equal(0, Report("a", 8));
        Assert.Equal(3, Report("b", 3));
        SetMembers("a");
        Assert.Equal(8, Removed);
    }

    [Fact]
    public void Shared_tables_do_not_wait_for_a_silent_member()
    {
        Report("b", 1, isShared: true);
        Assert.Equal(8, Report("a", 8, isShared: true));
    }

    [Fact]
    public void A_new_member_counts_before_it_has_reported()
    {
        SetMembers("a", "c");
        Assert.Equal(0, Report("a", 8));
        _bus.Do(new ReportProjections("c", []));
        Assert.Equal(8, Removed);
    }

    [Fact]
    public void Other_limits_do_not_wait()
    {
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 4 }) { Only = ChangedOptions.MaxEvents });
        Assert.Equal((6, true), (Removed, _bus.Topic.Options.RemoveConsumed));
    }

    private void SetMembers(params string[] names) => _bus.State.ApplyConfiguration(
        new(new(1), _bus.State.Applied.Index.Next), new Configuration(names.Select(name => new NodeId(name))));

    private long Report(string member, long through, bool isShared = false)
    {
        _bus.Reload();
        _bus.Do(new ReportProjections(member, [new("m", "t", through, isShared)]));
        return Removed;
    }
}
