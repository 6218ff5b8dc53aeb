using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Search;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>An event. Its cause is a commit, or the group whose dead letter it is. Its effects are its groups and tables.</summary>
internal sealed class EventStep : TimelineStep
{
    private readonly TimelineSource _source;

    private EventStep(TimelineSource source, TimelineItem item)
        : base(item) => _source = source;

    public string Topic => Item.Topic!;

    public long Offset => Item.Offset!.Value;

    /// <summary>0 unless the event <see cref="Exists"/>.</summary>
    public long AtUnixMs => Item.At?.ToUnixTimeMilliseconds() ?? 0;

    public override string Identity => $"event {Topic} {Offset}";

    /// <summary>Whether the event can be read.</summary>
    public bool Exists => Item.At is not null;

    /// <summary>Null if the caller may not read the topic.</summary>
    public static async Task<EventStep?> FindAsync(TimelineSource source, string topic, long offset)
    {
        if (!source.MayReadTopic(topic))
        {
            return null;
        }

        var linked = await source.AskAsync<LinkedEvent>(new LinkedEventQuery(topic, offset));
        var item = new TimelineItem(ItemKind.Event, $"{topic} #{offset}") { Topic = topic, Offset = offset };
        if (linked.Event is not { } found)
        {
            var state = linked.Loss is not null ? "lost" : linked.IsAhead ? "pending" : "removed";
            return new(source, item with { State = state, Error = linked.Loss ?? linked.Spread?.Message });
        }

        item = item with
        {
            At = TimeOf(found.AtUnixMs),
            Note = Excerpts.OfEvent(found.Type, found.Key),
            Key = found.Key == "" ? null : Excerpts.Of(found.Key),
            Data = Excerpts.Of(found.Data),
            Error = found.Headers.TryGetValue("dead-letter-reason", out var reason) ? Excerpts.Of(reason) : null,
        };
        if (item.Error is not null && await IsSettledAsync(source, topic, found))
        {
            item = item with { Error = null, Note = Excerpts.Join(item.Note, "no longer a dead letter") };
        }

        // An event from an outbox has its trace in a header.
        var trace = TraceContext.Parse(found.Headers.GetValueOrDefault("traceparent"), null) ?? found.Trace;
        return new(source, source.WithTrace(item, trace));
    }

    public override async Task<TimelineStep?> CauseAsync()
    {
        var linked = await ReadAsync();
        if (await CommitsAsync(linked, ofHandlers: false) is [var commit])
        {
            return new CommitStep(_source, commit);
        }

        return linked.Event is { } found ? await CauseOfDeadLetterAsync(found) : null;
    }

    /// <summary>The limit keeps the most urgent groups. They are then sorted by name, so a group stays in place after a repair.</summary>
    public override async Task<List<TimelineStep>> EffectsAsync()
    {
        var groups = Limited(await GroupsAsync(only: null)).OrderBy(each => each.Item.Title, StringComparer.Ordinal);
        return [.. groups, .. Limited(await TablesAsync())];
    }

    /// <summary>A group that is known to have handled the event, even if the event or the group is gone.</summary>
    public async Task<GroupStep> GroupAsync(string name) =>
        await GroupsAsync(name) is [var group] ? group : new(_source, this, new(name, DeliveryState.Done), []);

    /// <summary>The commit that has published the event, if it has links.</summary>
    public async Task<IReadOnlyList<LinkedCommit>> PublishersAsync() => await CommitsAsync(await ReadAsync(), ofHandlers: false);

    private static async Task<bool> IsSettledAsync(TimelineSource source, string topic, Event copy) =>
        (await source.AskAsync<SettledCopies>(new SettledCopiesQuery(topic, [copy], source.MayReadTopic))).HasOriginal.Count > 0;

    /// <summary>A step does not keep its event, because a timeline has hundreds of steps and an event can be large.</summary>
    private Task<LinkedEvent> ReadAsync() => _source.AskAsync<LinkedEvent>(new LinkedEventQuery(Topic, Offset));

    private async Task<IReadOnlyList<LinkedCommit>> CommitsAsync(LinkedEvent linked, bool ofHandlers)
    {
        long[] numbers = [.. linked.Links.Where(link => link.IsHandler == ofHandlers).Select(link => link.Commit)];
        return numbers is [] ? [] : (await _source.AskAsync<FoundCommits>(new LinkedCommitsQuery(numbers))).Commits;
    }

    private async Task<List<TimelineStep>> TablesAsync() =>
        _source.Tables.Any(table => table.Topic == Topic) && (await ReadAsync()).Event is { } found
            ? [.. TableStep.AllOf(_source, this, found.Key)]
            : [];

    public async Task<List<GroupStep>> GroupsAsync(string? only)
    {
        var linked = await ReadAsync();
        if (linked.Event is null)
        {
            return [];
        }

        var handlers = from commit in await CommitsAsync(linked, ofHandlers: true)
                       from part in commit.Parts.OfType<HandledPart>()
                       where part.Topic == Topic && part.Offset == Offset && (only is null || part.Group == only)
                       select (part.Group, Commit: commit);
        var commits = handlers.ToLookup(each => each.Group, each => each.Commit);
        var present = await _source.AskAsync<GroupStates>(new GroupStatesQuery(Topic, linked.Event, MaxEffects + 1) { Group = only });

        // A commit proves that its group has handled the event, although the group may be deleted or have another filter by now.
        var states = present.Groups.Where(each => each.State != DeliveryState.Filtered || !commits.Contains(each.Group))
            .UnionBy(commits.Select(each => new GroupState(each.Key, DeliveryState.Done)), each => each.Group);
        return [.. states.Select(state => new GroupStep(_source, this, state, [.. commits[state.Group]]))];
    }

    /// <summary>Any publisher can set these headers, so they become a link only if they name an event with the same content.</summary>
    private async Task<TimelineStep?> CauseOfDeadLetterAsync(Event copy)
    {
        if (DeadLetterEvents.OriginOf(copy) is not var (topic, group, offset) || topic == Topic)
        {
            return null;
        }

        if (await FindAsync(_source, topic, offset) is not { } original)
        {
            return null;
        }

        var claim = $"the headers say that group {Excerpts.Of(group)} gave up on {original.Item.Title}";
        if ((await original.ReadAsync()).Event is not { } content)
        {
            return new(new(ItemKind.Note, $"{claim}; that event is gone"));
        }

        if (content.Key != copy.Key || !content.Data.Span.SequenceEqual(copy.Data.Span))
        {
            return null;
        }

        return (await original.GroupsAsync(group)).FirstOrDefault() ?? new TimelineStep(new(ItemKind.Note, $"{claim}; that group is gone"));
    }
}
