using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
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

    public static IEnumerable<string> WaitingWarnings(IEnumerable<GroupPosition> positions, bool withCauses)
    {
        const string Remedy = "run 'actorcluster group redrive', or discard the dead letters";
        var groups = positions.Where(each => each.BlockedKeys > 0).OrderByDescending(Stopped).ThenBy(each => (each.Topic, each.Group));
        if (groups.Where(each => each.Waiting > 0).ToList() is [_, ..] waiting)
        {
            var count = PlainText.Count(waiting.Sum(each => (long)each.Waiting), "event waits", "events wait");
            yield return $"{count} behind dead letters{Name(waiting)}: {Remedy}";
        }

        if (groups.Where(each => Stopped(each) >= GroupBacklog.MaxOpen / 2).ToList() is [_, ..] filling)
        {
            var limit = PlainText.Count(GroupBacklog.MaxOpen, "blocked event", "blocked events");
            yield return $"{PlainText.Count(filling.Count, "group has", "groups have")} at least half of the {limit} at which all keys stop"
                + $"{Name(filling)}: {Remedy}";
        }

        static int Stopped(GroupPosition group) => group.BlockedKeys + group.Waiting;

        string Name(List<GroupPosition> some) => withCauses
            ? $" ({string.Join(", ", some.Take(MaxGroupsNamed).Select(each => $"{each.Waiting} of {each.Topic} for {each.Group}"))})"
            : "";
    }

    public static IEnumerable<GroupPosition> GroupsShownTo(Viewer viewer, NodeView view) =>
        view.Counts?.GroupPositions().Where(each => viewer.MayRead($"+topics/{each.Topic}")) ?? [];

    public static IEnumerable<Concern> DeadLetterConcerns(IEnumerable<GroupPosition> groups) => Concern.FirstFew(
        from each in groups
        where each.DeadLetters > 0
        orderby each.DeadLetters descending, each.Topic, each.Group
        let waiting = each.Waiting > 0 ? $", and {PlainText.Count(each.Waiting, "event waits", "events wait")} behind" : ""
        select new Concern(
            $"Group {each.Group} of {each.Topic} has {PlainText.Count(each.DeadLetters, "dead letter", "dead letters")}{waiting}",
            $"topic?name={each.Topic}"),
        more => new($"{PlainText.Count(more, "more group has", "more groups have")} dead letters", "groups?problem=dead"));

    private static IEnumerable<Sample> Lags(StateCounts counts, KafkaUpkeep kafka) => counts.GroupPositions()
        .Select(each => Of(each.Topic, each.Group, Lag(counts.LastOffsetOf(each.Topic).Value, each.Position.Value)))
        .Concat(kafka.Lags.Select(each => Of(each.Topic, each.Group, each.Records)));

    private static Sample Of(string topic, string group, double value) => new(value, new("topic", topic), new("group", group));
}
