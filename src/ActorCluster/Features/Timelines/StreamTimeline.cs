using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>
/// Where everything stands with one stream: its workflows, each with its last step, then each group, then each table. It looks at the
/// stream's first event, its latest ones, and those that are dead letters.
/// </summary>
internal static class StreamTimeline
{
    private const int MaxEvents = 20;
    private const int MaxBytes = 1 << 20;

    public static StreamQuery LatestOf(string topic, string key) => new(topic, key, MaxEvents, MaxBytes) { IsBackwards = true };

    /// <param name="source">The state.</param>
    /// <param name="query">The query of <see cref="LatestOf"/>.</param>
    /// <param name="latest">Its result.</param>
    public static async Task<TimelineReply> OfAsync(TimelineSource source, StreamQuery query, StreamPage latest)
    {
        var events = await EventsAsync(source, query, latest);
        List<GroupStep> groups = [];
        List<LinkedCommit> commits = [];
        foreach (var each in events)
        {
            groups.AddRange(await each.GroupsAsync(only: null));
            commits.AddRange(await each.PublishersAsync());
        }

        List<TimelineItem> items = [.. await WorkflowsAsync(source, commits.Concat(groups.SelectMany(group => group.Commits)))];
        foreach (var states in groups.GroupBy(group => group.State.Group).OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            items.Add(await ItemOfAsync(source, states.MinBy(group => group.State.State)!));
        }

        items.AddRange(events is [.., var last] ? TableStep.AllOf(source, last, query.Key).Select(table => table.Item) : []);
        return new(items, source.IsRestricted, HasEarlierCauses: latest.NextVersion is not null) { Key = Excerpts.Of(query.Key) };
    }

    /// <returns>The oldest first.</returns>
    private static async Task<List<EventStep>> EventsAsync(TimelineSource source, StreamQuery query, StreamPage latest)
    {
        var first = await source.AskAsync<StreamPage>(query with { MaxEvents = 1, IsBackwards = false });
        var dead = await source.AskAsync<OpenLetters>(new KeyLettersQuery(query.Topic, query.Key));
        var offsets = latest.Events.Concat(first.Events).Select(each => each.Event.Offset.Value)
            .Union(dead.Letters.Select(letter => letter.Offset));
        List<EventStep> events = [];
        foreach (var offset in offsets.Order())
        {
            // Two keys can have the same hash.
            var found = await EventStep.FindAsync(source, query.Topic, offset);
            if (found is { Exists: true } && found.Item.Key == Excerpts.Of(query.Key))
            {
                events.Add(found);
            }
        }

        return events;
    }

    /// <summary>The instances that were started or signaled with or for the events, or that have published one.</summary>
    private static async Task<List<TimelineItem>> WorkflowsAsync(TimelineSource source, IEnumerable<LinkedCommit> commits)
    {
        var ids = commits.OrderBy(commit => commit.Number).SelectMany(commit => commit.Parts).OfType<InstancePart>()
            .Where(part => !part.IsPurged && part.Role != InstanceRole.SagaStarted).Select(part => part.Id).Distinct();
        List<TimelineItem> items = [];
        foreach (var id in ids.TakeLast(TimelineStep.MaxEffects))
        {
            if (await WorkflowStep.FindAsync(source, id) is { } workflow)
            {
                items.Add(workflow.Item);
                items.AddRange(await workflow.LastStepAsync() is { } last ? [last.Item with { Depth = 1 }] : []);
            }
        }

        return items;
    }

    /// <param name="source">The state.</param>
    /// <param name="group">The group's most urgent state, at the oldest event that has it.</param>
    private static async Task<TimelineItem> ItemOfAsync(TimelineSource source, GroupStep group)
    {
        if (group.State.State is DeliveryState.Done or DeliveryState.Filtered)
        {
            return group.Item;
        }

        var copy = group.State.DeadLetter is { } letter ? await EventStep.FindAsync(source, letter.Topic, letter.Offset) : null;
        return group.Item with
        {
            Offset = group.Event.Offset,
            Note = Excerpts.Join($"at #{group.Event.Offset}", group.Item.Note),
            Error = group.Item.Error ?? copy?.Item.Error,
        };
    }
}
