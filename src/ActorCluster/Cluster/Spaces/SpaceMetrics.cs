using ActorCluster.Spaces.Replicas;
using ActorCluster.Telemetry;

namespace ActorCluster.Spaces;

/// <summary>The node's metrics about spaces. A sleeping space reports only its size.</summary>
internal sealed class SpaceMetrics(PlanView plans, SpaceHealth health, HostedSpaces held)
{
    public Metric[] All =>
    [
        Metric.Gauges("spaces", "{space}", "Spaces of the cluster by state; absent while there are none.", ByState, "state"),
        Metric.Gauges("space.has_leader", null, "1 while this node's replica of a space knows a leader, else 0.",
            () => OfAwake(replica => replica.HasLeader ? 1 : 0), "space"),
        Metric.Gauges("space.is_leader", null, "1 while this node leads a space, else 0.",
            () => OfAwake(replica => replica.IsLeader ? 1 : 0), "space"),
        Metric.Gauges("space.applied_index", null, "The last entry in this node's replica of a space.",
            () => OfAwake(replica => replica.Applied), "space"),
        Metric.Gauges("space.size", "By", "Size of all data in a space, as its quota counts it.", () =>
            from hosted in held.All
            let bytes = hosted.Bytes
            where bytes is not null
            select new Sample(bytes.Value, new Tag("space", hosted.Space.Name)), "space"),
        Metric.Gauges("space.quota", "By", "The quota of a space that has one.", () =>
            from hosted in held.All
            where hosted.Space.QuotaBytes > 0
            select new Sample(hosted.Space.QuotaBytes, new Tag("space", hosted.Space.Name)), "space"),
        Metric.Gauges("space.rate_limit", null, "The writes or bytes per second of a limited space.", RateLimits, "space", "of"),
        Metric.Gauges("space.writes.queued", "{write}", "Writes that wait for room in a space's log.",
            () => OfAwake(replica => replica.Throttle.QueuedCount), "space"),
        Metric.Counters("space.writes.refused", "{write}", "Writes that a space has refused as overload or over its rate limit.",
            () => OfAwake(replica => replica.Throttle.Refusals), "space"),
        Metric.Gauge("spaces.missing_replicas", "{replica}", "Replicas of all spaces that have failed, or whose node is silent.",
            () => plans.Current.Spaces.Sum(space => health.MissingOf(space).Count)),
        Metric.Gauge("spaces.majority_in_one_zone", "{space}", "Spaces with most of their replicas in one zone.",
            () => plans.Current.Spaces.Count(space => health.ZoneOfMajority(space) is not null)),
    ];

    private IEnumerable<Sample> ByState()
    {
        var states = plans.Current.Spaces.Select(health.StateOf).ToList();
        return states is [_, ..] ? SpaceHealth.States.Select(state => new Sample(states.Count(state.Equals), new Tag("state", state))) : [];
    }

    private IEnumerable<Sample> RateLimits() =>
        from hosted in held.All
        let limit = hosted.Space.RateLimit
        from part in new[] { (Of: "writes", Rate: limit.WritesPerSecond), (Of: "bytes", Rate: limit.BytesPerSecond) }
        where part.Rate > 0
        select new Sample(part.Rate, new Tag("space", hosted.Space.Name), new Tag("of", part.Of));

    private IEnumerable<Sample> OfAwake(Func<RunningReplica, double> read) =>
        from hosted in held.All
        let replica = hosted.Replica
        where replica is not null
        select new Sample(read(replica), new Tag("space", hosted.Space.Name));
}
