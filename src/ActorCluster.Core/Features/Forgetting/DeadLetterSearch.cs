using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;

namespace ActorCluster.Core.Forgetting;

/// <summary>
/// Finds a stream's dead letters by their headers. An erasure takes only those that the index has noted or a group still lists. That
/// misses a redriven or discarded one if it is older than the index, or was made of another dead letter.
/// </summary>
internal sealed class DeadLetterSearch(EventStore events, string topic, string key)
{
    /// <summary>All other entries wait for the search.</summary>
    private const long MaxEventsRead = 100_000;

    public Rejection? Check() => Topics().Select(Check).FirstOrDefault(rejection => rejection is not null);

    /// <summary>The offsets of the dead letters in each topic that has any.</summary>
    public List<(Topic Topic, HashSet<long> Offsets)> Find()
    {
        var unmatched = Topics().SelectMany(dead => EventsOfKey(dead).Select(each => (Topic: dead, Event: each))).ToList();
        HashSet<(string Topic, long Offset)> found = [];
        while (unmatched.FindAll(each => IsCopy(each.Event)) is [_, ..] copies)
        {
            unmatched.RemoveAll(each => IsCopy(each.Event));
            found.UnionWith(copies.Select(each => (each.Topic.Name, each.Event.Offset.Value)));
        }

        var byTopic = found.GroupBy(each => each.Topic, each => each.Offset).OrderBy(all => all.Key, StringComparer.Ordinal);
        return [.. byTopic.Select(all => (events.TopicOf(all.Key), all.ToHashSet()))];

        // Other topics may share a dead-letter topic, and have the same key.
        bool IsCopy(Event each) =>
            DeadLetterEvents.OriginOf(each) is var (origin, _, offset) && (origin == topic || found.Contains((origin, offset)));
    }

    private static Rejection? Check(Topic dead) => dead switch
    {
        { Options.IndexByKey: true } => dead.Keys.Check(),
        { Log.Count: > MaxEventsRead } => new(
            RejectionReason.Conflict,
            $"dead-letter topic '{dead.Name}' has over {MaxEventsRead} events, too many to search: delete it, or index it by key"),
        _ => null,
    };

    /// <summary>The name of a deleted group's topic still shows where it belongs, unless the group has chosen another.</summary>
    private static bool IsDefaultOf(string name, Topic source) =>
        name.StartsWith($"{source.Name}.", StringComparison.Ordinal) && name.EndsWith(".dead", StringComparison.Ordinal);

    private IEnumerable<Event> EventsOfKey(Topic dead) => dead.Options.IndexByKey
        ? dead.Keys.Read(events.Rows, dead.Log, key, lowest: 1, dead.Keys.VersionOf(key), isBackwards: false).Select(each => each.Event)
        : dead.Log.Between(dead.Log.First, dead.Log.Last).Where(each => each.Key == key);

    /// <summary>The dead-letter topics of the stream's topic, and theirs in turn.</summary>
    private List<Topic> Topics()
    {
        List<Topic> chain = [events.TopicOf(topic)];
        for (var i = 0; i < chain.Count; i++)
        {
            var source = chain[i];
            var named = source.Groups.Values.Select(group => group.DeadLetterTopic).ToHashSet();
            chain.AddRange([.. events.AllTopics.Where(each => named.Contains(each.Name) || IsDefaultOf(each.Name, source)).Except(chain)]);
        }

        return chain[1..];
    }
}
