using ActorCluster.Core.Overload;
using Xunit;
using static ActorCluster.Core.Tests.Overload.LoadSimulation;

namespace ActorCluster.Core.Tests.Overload;

public sealed class WriteQueueTests
{
    private const int Large = 500_000;

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, Tier.Pick(2, 10))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Ten_times_the_capacity_keeps_the_rate_is_shared_evenly_and_spares_a_quiet_space(int seed)
    {
        foreach (var (capacity, bytes) in new[] { (20, Large), (200, Large), (1000, 100) })
        {
            var first = new Source(9 * capacity, bytes);
            var late = new Source(0, bytes);
            var quiet = new Source(1);
            var load = new LoadSimulation(seed, capacity, first, late, quiet);
            load.Run(5);
            late.PerSecond = capacity;
            load.Run(15);

            load.Run(10);

            Assert.InRange(first.Acknowledged, 3.5 * capacity, 6.5 * capacity);
            Assert.InRange(first.Acknowledged + late.Acknowledged, 8.5 * capacity, 11 * capacity);
            Assert.InRange(load.LongestInLog.TotalSeconds, 0, 3);
            Assert.Equal(0, quiet.Refused);
            Assert.Equal(TimeSpan.Zero, quiet.Queue.ThrottleTime(TimeSpan.FromSeconds(30)));
            Assert.InRange(first.Queue.ThrottleTime(TimeSpan.FromSeconds(30)).TotalSeconds, 2, 3);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_burst_and_a_stall_cause_no_refusal(int seed)
    {
        var source = new Source(150_000);
        var load = new LoadSimulation(seed, 5000, source);
        load.Run(0.1);
        source.PerSecond = 1000;
        load.Run(8);
        Assert.Equal(0, source.Refused);

        load.IsStalled = true;
        source.PerSecond = 3000;
        load.Run(2);
        Assert.Equal(0, source.Refused);
        Assert.NotEqual(0, source.Queue.Count);

        load.IsStalled = false;
        load.Run(10);
        Assert.Equal((0, 0), (source.Refused, source.Queue.Count));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Clients_with_a_short_deadline_still_get_results(int seed)
    {
        var source = new Source(2000, Large) { Deadline = TimeSpan.FromSeconds(1) };
        var load = new LoadSimulation(seed, 200, source);
        load.Run(6);

        load.Run(10);

        Assert.InRange(source.Acknowledged, 1800, 2200);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_distant_majority_keeps_its_rate(int seed)
    {
        var source = new Source(150, Large);
        var load = new LoadSimulation(seed, 200, source) { RoundTrip = TimeSpan.FromMilliseconds(150) };

        load.Run(10);

        Assert.Equal((0, 0), (source.Refused, source.Queue.Count));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_nodes_of_a_space_share_its_rate_limit(int seed)
    {
        foreach (var limit in new RateLimit[] { new(100, 0), new(0, 10_000), new(100, 20_000) })
        {
            Source[] nodes = [new(1000, limit: limit), new(0, limit: limit), new(0, limit: limit)];
            var load = new LoadSimulation(seed, 5000, [.. nodes]);
            load.Run(10);
            Assert.InRange(nodes[0].Acknowledged, 1090, 1110);

            nodes[1].PerSecond = 300;
            nodes[2].PerSecond = 5;
            load.Run(20);

            Assert.InRange(nodes.Sum(node => node.Acknowledged), 1950, 2050);
            Assert.InRange(nodes[1].Acknowledged, 180, 2000);
            Assert.Equal(0, nodes[2].Refused);
        }
    }

    [Fact]
    public void Small_writes_overtake_bulk_ones_but_not_the_other_way()
    {
        var queue = new WriteQueue(RequestTimeout);
        var huge = new Write(new(0, 5 << 20));
        var bulk = new Write(new(0, Large));
        var small = new Write(new(0));
        Assert.True(queue.Enter(huge, default));
        queue.Enter(bulk, default);
        queue.Enter(small, default);
        Assert.Same(small, queue.AdmitNext(default));
        queue.Leave(huge, isApplied: true, default);
        Assert.Same(bulk, queue.AdmitNext(default));

        while (queue.Count == 0)
        {
            queue.Enter(new Write(new(0)), default);
        }

        Assert.False(queue.Enter(new Write(new(0, Large)), default));
        Assert.Null(queue.AdmitNext(default));
    }

    [Fact]
    public void Uploads_are_limited_only_from_the_first_refusal_until_the_overload_has_ended()
    {
        var source = new Source(200, Large);
        var load = new LoadSimulation(1, 20, source);
        load.Run(3);
        Assert.True(source.Queue.WantsUpload(1 << 30, TimeSpan.FromSeconds(3)));

        load.Run(3);
        Assert.False(source.Queue.WantsUpload(0, TimeSpan.FromSeconds(6)));

        source.PerSecond = 5;
        load.Run(14);
        Assert.True(source.Queue.WantsUpload(1 << 30, TimeSpan.FromSeconds(20)));
    }
}
