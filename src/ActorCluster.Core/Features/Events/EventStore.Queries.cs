using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <content>What can be asked.</content>
internal sealed partial class EventStore
{
    private IEnumerable<Topic> Existing => _topics.Values.Where(topic => topic.Exists);

    /// <summary>The last offset of a topic; 0 where it has never had an event.</summary>
    public Offset LastOf(string topic) => new(TopicOf(topic).Log.Last);

    public (EventsResult? Result, Rejection? Rejection) Ask(EventsQuery query)
    {
        var (result, rejection) = DeferredResult.Resolve(Begin(query));
        return ((EventsResult?)result, rejection);
    }

    public TopicsResult Ask(TopicsQuery query) => new([.. Existing.Select(InfoOf)]);

    public GroupResult Ask(GroupQuery query)
    {
        var group = GroupOf(query.Topic, query.Group);
        return new GroupResult(group.Position, new(TopicOf(query.Topic).Log.Stable), group.Delivery)
        {
            Exists = query.WithExistence ? TopicOf(query.Topic).Groups.ContainsKey(query.Group) : null,
            IsPaused = group.IsPaused,
            Loss = TopicOf(query.Topic).Log.KnownLossAt(group.Position.Next.Value),
            HasFilter = group.Options.Filter is not null,
        };
    }

    public (QueryResult? Result, Rejection? Rejection) Ask(EventQuery query) => DeferredResult.Resolve(Begin(query));

    internal (QueryResult? Result, Rejection? Rejection) Begin(EventsQuery query)
    {
        if ((EventRules.Check(query) ?? TopicOf(query.Topic).SpreadRejection) is { } rejection)
        {
            return (null, rejection);
        }

        var log = TopicOf(query.Topic).Log;
        if (query.From.Value < log.First && !query.SkipsRemoved)
        {
            return (null, EventRules.Removed(query.Topic, query.From, new(log.First)));
        }

        var from = Math.Max(log.First, query.From.Value);
        var awaited = log.Stable < log.Last ? TopicOf(query.Topic).Transactions.AwaitedOffset : 0;
        var isCompacted = TopicOf(query.Topic).Options.Compact;
        var result = log.Read(from, Page);
        if (query.TakesVersions && result is EventsResult recent)
        {
            return (recent with { Versions = RecentVersions.Of(recent.Events, TopicOf(query.Topic).Keys) }, null);
        }

        return (result, null);

        EventsResult Page(EventLog read) => new(read.Slice(from, query), new(read.Stable))
        {
            First = new(read.First),
            LostThrough = read.LostThrough,
            Awaited = awaited,
            IsCompacted = isCompacted,
        };
    }

    internal (QueryResult? Result, Rejection? Rejection) Begin(EventQuery query)
    {
        var rejection = query switch
        {
            TopicStatusQuery { Topic: { } name } => Names.Check("topic", name) ?? (TopicOf(name).Exists ? null : NoTopic(name)),
            GroupStatusQuery(var name, var group) => Names.Check("topic", name) ?? (group is null ? null : Names.Check("group", group)),
            ReceiveDueQuery { FailsAtLoss: true } due when GroupOf(due.Topic, due.Group).LossBefore(due.Member) is { } lost =>
                new Rejection(RejectionReason.NotReady, lost.Message),
            OffsetQuery(var name, var start) => Names.Check("topic", name) ?? TopicChangeRules.Check(start),
            _ => null,
        };
        return (rejection is null ? Answer(query) : null, rejection);
    }

    /// <summary>The last offset of each topic. Any thread may ask, while the store changes.</summary>
    internal Dictionary<string, Offset> LastOffsets() => Existing.ToDictionary(topic => topic.Name, topic => new Offset(topic.Log.Last));

    /// <summary>The position of each group. Any thread may ask, while the store changes.</summary>
    internal IEnumerable<GroupPosition> GroupPositions() =>
        _topics.Values.SelectMany(topic => topic.Groups.Values, (topic, group) => new GroupPosition(topic.Name, group.Name, group.Position)
        {
            DeadLetters = group.DeadLetters.Count,
            BlockedKeys = group.Backlog.BlockingCount,
            Waiting = group.Backlog.WaitingCount,
            Missed = group.Missed,
        });

    /// <summary>The topics that have more events than they had, or may have members that wait.</summary>
    internal IEnumerable<TopicInfo> AdvancedSince(EventStore earlier) => _topics.Values
        .Where(topic => topic.Log.Last > (earlier.Find(topic.Name)?.Log.Last ?? 0) || topic.Generation > 0
            || topic.AwaitedAtUnixMs < long.MaxValue || earlier.Find(topic.Name) is { Groups.IsEmpty: false })
        .Concat(earlier._topics.Keys.Where(name => Find(name) is null).Select(TopicOf))
        .Select(InfoOf);

    private static TopicInfo InfoOf(Topic topic) => new(topic.Name, new(topic.Log.Last));

    private static IEnumerable<T> Named<T>(IEnumerable<T> ordered, Func<T, string> nameOf, string prefix, string from) => ordered
        .SkipWhile(each => string.CompareOrdinal(nameOf(each), from) < 0 || string.CompareOrdinal(nameOf(each), prefix) < 0)
        .TakeWhile(each => nameOf(each).StartsWith(prefix, StringComparison.Ordinal));

    private QueryResult Answer(EventQuery query) => query switch
    {
        TopicStatusQuery { Topic: { } name } => new TopicStatuses([TopicOf(name).Status()]),
        TopicStatusQuery all => new TopicStatuses(
        [
            .. Named(Existing, topic => topic.Name, all.Prefix, all.From).Where(topic => all.Includes(topic.Name))
                .Take(all.Limit).Select(topic => topic.Status()),
        ]),
        GroupStatusQuery(var name, { } wanted) =>
            new GroupStatuses(TopicOf(name).StatusOf(wanted) is { } group ? [group] : [], LastOf(name)),
        GroupStatusQuery(var name, _) all => new GroupStatuses(
            [.. Named(TopicOf(name).GroupNames(), each => each, all.Prefix, all.From).Take(all.Limit).Select(TopicOf(name).StatusOf)!],
            LastOf(name)),
        OffsetQuery(var name, var start) => TopicOf(name).Log.Read(
            start.Kind is StartKind.Time or StartKind.Last ? 0 : long.MaxValue,
            log => new OffsetResult(new(log.OffsetOf(start)), new(log.First))),
        ReceiveDueQuery(var name, var group, var member) => GroupOf(name, group).DueFor(member),
        HeldDeliveriesQuery(var name, var group, var member, var offsets) => GroupOf(name, group).DeliveriesAt(member, offsets),
        TopicDutiesQuery => Duties(),
        ReportedProjectionsQuery(var member) => Projections.Of(member),
        StoredOptionsQuery(var name, var group) =>
            new StoredOptions(TopicOf(name).Options, TopicOf(name).Groups.GetValueOrDefault(group)?.Options),
        WebhookQuery(var name, var group) => new WebhookResult(HookOf(name, GroupOf(name, group))),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "not a question about events"),
    };

    private WebhookGroup? HookOf(string topic, ConsumerGroup group) => group.Options.Webhook is { } hook
        ? new(topic, group.Name, hook, group.Options.RedeliverAfterMs) { ReusesOffsetsAfterUnixMs = ReusedOffsets.AfterUnixMs(Rows) }
        : null;

    private QueryResult Duties()
    {
        var groups = _topics.Values.SelectMany(topic => topic.Groups.Values, (topic, group) => (Topic: topic.Name, Group: group));
        var duties = new TopicDuties([], [.. groups.Select(each => HookOf(each.Topic, each.Group)).OfType<WebhookGroup>()])
        {
            RedeliveryAtUnixMs = groups.Select(each => each.Group.Backlog.NextDue?.DueUnixMs)
                .Concat(_topics.Values.Select(topic => (long?)topic.NextDelayedUnixMs)).Min() ?? long.MaxValue,
            AwaitedAtUnixMs = _topics.Values.Min(topic => (long?)topic.AwaitedAtUnixMs) ?? long.MaxValue,
            Pauses =
            [
                .. from each in groups
                   where each.Group.Options.Webhook is not null
                   let paused = each.Group.Backlog.LongestPaused?.AsFailing()
                   where paused is not null
                   select (each.Topic, each.Group.Name, paused),
            ],
        };
        return TopicDue.Answer(_topics.Values, due => duties with { Maintenance = [.. due] });
    }
}
