using System.Text.Json;
using ActorCluster.Health;
using ActorCluster.Hosting.Dashboard;
using ActorCluster.Replicas;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The samples behind the charts.</summary>
public sealed class HistoryTests
{
    private readonly Clock _clock = new();

    [Fact]
    public void A_node_keeps_one_hour_and_a_late_timer_leaves_no_gap()
    {
        var hour = new LastHour<string>(_clock);
        for (var i = 1; i <= 1000; i++)
        {
            _clock.Seconds += 11;
            hour.Add($"{i}");
        }

        var steps = hour.Read();
        Assert.Equal((360, "1000", "673"), (steps.Count, steps[0], steps[^1]));
        Assert.DoesNotContain(null, steps);
    }

    [Fact]
    public void A_stopped_process_leaves_a_gap()
    {
        var hour = new LastHour<string>(_clock);
        hour.Add("before");
        _clock.Seconds += 50;
        hour.Add("after");
        Assert.Equal(["after", null, null, "before", "before", "before"], hour.Read());
    }

    [Fact]
    public void Requests_are_added_up_and_a_peer_has_the_work_from_before_a_restart()
    {
        var restarted = new MemberHistory([Rate(1)], [new(5, 0, 0, 0)]);
        var sent = JsonSerializer.Serialize(new MemberHistory([Rate(10), null, Rate(30)], [new(5, 0, 0, 0), new(7, 0, 0, 0)]));
        var points = PageHistory.Merge([restarted, JsonSerializer.Deserialize<MemberHistory>(sent)!], Viewer.Unrestricted);
        Assert.Equal([11, null, 30], points.Select(point => point.Traffic?.PerSecond));
        Assert.Equal([5, 7, null], points.Select(point => point.Work?.Lag));

        static RecentActivity Rate(double perSecond) => new([perSecond, .. new double[11]], 0, 0);
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
