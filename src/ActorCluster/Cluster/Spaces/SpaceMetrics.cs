using ActorCluster.Telemetry;

namespace ActorCluster.Spaces;

/// <summary>The node's metrics about spaces. A sleeping space reports only its size.</summary>
internal static class SpaceMetrics
{
    public static Metric[] Of(Replica root) =>
    [
        Metric.Gauges("spaces", "{space}", "Spaces of the cluster by state; absent while there are none.",
            () => ByState(root.Spaces), "state"),
        Metric.Gauges("space.has_leader", null, "1 while this node's replica of a space knows a leader, else 0.",
            () => OfAwake(root, view => view.Member.Leader is null ? 0 : 1), "space"),
        Metric.Gauges("space.is_leader", null, "1 while this node leads a space, else 0.",
            () => OfAwake(root, view => view.Member.LeaderRules is null ? 0 : 1), "space"),
        Metric.Gauges("space.applied_index", null, "The last entry in this node's replica of a space.",
            () => OfAwake(root, view => view.Machine.Applied.Index.Value), "space"),
        Metric.Gauges("space.size", "By", "Size of all data in a space, as its quota counts it.", () =>
            from hosted in root.Spaces?.Replicas.All ?? []
            let bytes = hosted.Bytes
            where bytes is not null
            select new Sample(bytes.Value, new Tag("space", hosted.Space.Name)), "space"),
    ];

    private static IEnumerable<Sample> ByState(NodeSpaces? spaces)
    {
        var states = spaces?.Plan.Current.Spaces.Select(space => SpaceHealth.StateOf(spaces, space)).ToList();
        return states is [_, ..] ? SpaceHealth.States.Select(state => new Sample(states.Count(state.Equals), new Tag("state", state))) : [];
    }

    private static IEnumerable<Sample> OfAwake(Replica root, Func<NodeView, double> read) =>
        root.Spaces?.Awake.Select(replica => new Sample(read(replica.View), new Tag("space", replica.Scope.Space!))) ?? [];
}
