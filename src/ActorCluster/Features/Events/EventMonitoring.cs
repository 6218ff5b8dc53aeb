using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Events;

/// <summary>The metrics of consumer groups, and their lines in the dashboard.</summary>
internal static class EventMonitoring
{
    private const int MaxGroupsNamed = 5;

    public static IEnumerable<Metric> Metrics(NodeView view, KafkaUpkeep kafka) =>
    [
        Gauges("consumer_group.lag", "{event}", "Events after a group's position, including those settled out of order.",
            () => view.Counts is { } counts ? Lags(counts, kafka) : [], "topic", "group"),
        Gauges("consumer_group.dead_letters", "{event}", "Dead letters of a consumer group that can be redriven.",
            () => view.Counts?.GroupPositions().Select(each => Of(each.Topic, each.Group, each.DeadLetters)) ?? [],
            "topic", "group"),
        Gauges("consumer_group.missed", "{event}", "Events that were removed before a group had handled them, until that is dismissed.",
            () => view.Counts?.GroupPositions().Select(each => Of(each.Topic, each.Group, each.Missed)) ?? [], "topic", "group"),
    ];

    public static IEnumerable<string> MissedWarnings(NodeView view, bool withCauses)
    {
        var groups = view.Counts?.GroupPositions().Where(each => each.Missed > 0).OrderBy(each => (each.Topic, each.Group)).ToList();
        if (groups is [_, ..])
        {
            var named = groups.Take(MaxGroupsNamed).Select(each => $"{each.Missed} of {each.Topic} for {each.Group}");
            yield return $"{PlainText.Count(groups.Count, "group has", "groups have")} missed events that were removed too early"
                + $"{(withCauses ? $" ({string.Join(", ", named)})" : "")}: check the retention, and run 'actorcluster group dismiss'";
        }
    }

    public static IEnumerable<GroupPosition> GroupsShownTo(Viewer viewer, NodeView view) =>
        view.Counts?.GroupPositions().Where(each => viewer.MayRead($"+topics/{each.Topic}")) ?? [];

    public static IEnumerable<Concern> DeadLetterConcerns(IEnumerable<GroupPosition> groups) => Concern.FirstFew(
        from each in groups
        where each.DeadLetters > 0
        orderby each.DeadLetters descending, each.Topic, each.Group
        select new Concern(
            $"Group {each.Group} of {each.Topic} has {PlainText.Count(each.DeadLetters, "dead letter", "dead letters")}",
            $"topic?name={each.Topic}"),
        more => new($"{PlainText.Count(more, "more group has", "more groups have")} dead letters", "groups?problem=dead"));

    private static IEnumerable<Sample> Lags(StateCounts counts, KafkaUpkeep kafka) => counts.GroupPositions()
        .Select(each => Of(each.Topic, each.Group, Lag(counts.LastOffsetOf(each.Topic).Value, each.Position.Value)))
        .Concat(kafka.Lags.Select(each => Of(each.Topic, each.Group, each.Records)));

    private static Sample Of(string topic, string group, double value) => new(value, new("topic", topic), new("group", group));
}
