using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Machine;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Events;

/// <summary>The metrics of consumer groups, and their warnings.</summary>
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

    public static IEnumerable<Concern> MissedWarnings(NodeView view, bool withCauses)
    {
        var groups = view.Counts?.GroupPositions().Where(each => each.Missed > 0).OrderBy(each => (each.Topic, each.Group)).ToList();
        if (groups is [_, ..])
        {
            var named = groups.Take(MaxGroupsNamed).Select(each => $"{each.Missed} of {each.Topic} for {each.Group}");
            var text = $"{PlainText.Count(groups.Count, "group has", "groups have")} missed events that were removed too early"
                + $"{(withCauses ? $" ({string.Join(", ", named)})" : "")}: check the retention, and run 'actorcluster group dismiss'";
            yield return new(text, "groups") { Kind = "missed" };
        }
    }

    public static IEnumerable<GroupPosition> GroupsShownTo(Viewer viewer, NodeView view) =>
        view.Counts?.GroupPositions().Where(each => viewer.MayRead($"+topics/{each.Topic}")) ?? [];

    public static IEnumerable<Concern> DeadLetterConcerns(IEnumerable<GroupPosition> groups) => Concern.FirstFew(
        from each in groups
        where each.DeadLetters > 0
        orderby each.BlockedKeys + each.Waiting descending, each.DeadLetters descending, each.Topic, each.Group
        select new Concern(TextOfDeadLetters(each), $"dead-letters?topic={each.Topic}&group={each.Group}") { Kind = "dead-letters" },
        more => new($"{PlainText.Count(more, "more group has", "more groups have")} dead letters", "groups?problem=dead"));

    private static string TextOfDeadLetters(GroupPosition group)
    {
        var waiting = group.Waiting > 0 ? $", and {PlainText.Count(group.Waiting, "event waits", "events wait")} behind" : "";
        var limit = PlainText.Count(GroupBacklog.MaxOpen, "blocked event", "blocked events");
        var isFilling = group.BlockedKeys > 0 && group.BlockedKeys + group.Waiting >= GroupBacklog.MaxOpen / 2;
        return $"Group {group.Group} of {group.Topic} has {PlainText.Count(group.DeadLetters, "dead letter", "dead letters")}{waiting}"
            + (isFilling ? $"; that is at least half of the {limit} at which all keys stop" : "")
            + ": see 'actorcluster group dead-letters'";
    }

    private static IEnumerable<Sample> Lags(StateCounts counts, KafkaUpkeep kafka) => counts.GroupPositions()
        .Select(each => Of(each.Topic, each.Group, Lag(counts.LastOffsetOf(each.Topic).Value, each.Position.Value)))
        .Concat(kafka.Lags.Select(each => Of(each.Topic, each.Group, each.Records)));

    private static Sample Of(string topic, string group, double value) => new(value, new("topic", topic), new("group", group));
}
