using ActorCluster.Core.Events.Batches;

namespace ActorCluster.Core.Events;

/// <summary>What can be said of operations and queries without looking at the topics.</summary>
internal static class EventRules
{
    /// <summary>The longest time that a member may keep events to itself, in milliseconds: a day.</summary>
    public const long MaxRedeliverAfterMs = 24 * 60 * 60 * 1000;

    internal const int MaxMessageIdLength = 1024;
    internal const long CenturyMs = 36_500 * MaxRedeliverAfterMs;
    internal const int MaxHeaderBytes = 64 << 10;

    /// <summary>What a reader of removed events is told.</summary>
    public static Rejection Removed(string topic, Offset wanted, Offset first) =>
        new(RejectionReason.Compacted, $"offset {wanted} of topic '{topic}' was removed: the first offset there is {first}");

    public static Rejection? Check(Publish publish)
    {
        if (Names.Check("topic", publish.Topic) is { } rejection)
            return rejection;
        foreach (var each in publish.Events is RawBatch ? [] : publish.Events)
        {
            var wrong = TopicChangeRules.Range("the length of a message ID", each.MessageId.Length, 0, MaxMessageIdLength)
                ?? TopicChangeRules.Range("the size of an event's headers", EventChunk.SizeOfHeaders(each.Headers), 0, MaxHeaderBytes)
                ?? TopicChangeRules.Range("expiresAfterMs", each.ExpiresAfterMs, 0, CenturyMs);
            if (wrong is not null)
            {
                return wrong;
            }
        }

        if (!Enum.IsDefined(publish.When))
        {
            return Invalid($"topic '{publish.Topic}': a transaction has no branch {publish.When}");
        }

        if (publish.ExpectedLast < Offset.Zero)
        {
            return Invalid($"expectedLastOffset is {publish.ExpectedLast}: give 0 or more");
        }

        return publish.Events.Count > 0
            ? CheckDelay(publish) ?? CheckVersions(publish)
            : Invalid($"topic '{publish.Topic}': publish at least one event");
    }

    public static Rejection? Check(FetchGroup fetch)
    {
        if (CheckGroup(fetch.Topic, fetch.Group, fetch.Member) is { } rejection)
            return rejection;
        if (fetch.MaxEvents < 1)
            return Invalid($"max_events is {fetch.MaxEvents}: fetch at least one event");
        return fetch.RedeliverAfterMs is >= 1 and <= MaxRedeliverAfterMs
            ? null
            : Invalid($"redeliver_after_ms is {fetch.RedeliverAfterMs}: give 1 to {MaxRedeliverAfterMs}");
    }

    public static Rejection? Check(AcknowledgeGroup acknowledge)
    {
        if (CheckGroup(acknowledge.Topic, acknowledge.Group, acknowledge.Member) is { } rejection)
            return rejection;
        return acknowledge.Offset >= Offset.First ? null : Invalid($"offset is {acknowledge.Offset}: offsets count from 1");
    }

    public static Rejection? Check(EventsQuery query)
    {
        if (Names.Check("topic", query.Topic) is { } rejection)
            return rejection;
        if (query.From < Offset.First)
            return Invalid($"from is {query.From}: offsets count from 1");
        return query.MaxEvents >= 1 ? null : Invalid($"max_events is {query.MaxEvents}: read at least one event");
    }

    private static Rejection? CheckDelay(Publish publish) => publish switch
    {
        { DeliverAtUnixMs: 0, DelayMs: 0 } => null,
        { DeliverAtUnixMs: not 0, DelayMs: not 0 } => Invalid("give deliverAt or delayMs, not both"),
        { HasCondition: true } => Invalid("delayed events cannot have an expected offset or version: other events may come first"),
        _ => TopicChangeRules.Range("delayMs", publish.DelayMs, 0, CenturyMs)
            ?? TopicChangeRules.Range("deliverAt", publish.DeliverAtUnixMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()),
    };

    private static Rejection? CheckVersions(Publish publish)
    {
        foreach (var (key, version) in publish.ExpectedVersions)
        {
            if (key.Length == 0 || version < KeyVersionCheck.Any)
            {
                return Invalid(key.Length == 0
                    ? "an expected version needs a key: events without one belong to no stream"
                    : $"the expected version is {version}: give 0 or more, or -1 for any");
            }
        }

        return null;
    }

    private static Rejection? CheckGroup(string topic, string group, string member) =>
        Names.Check("topic", topic)
        ?? Names.Check("group", group)
        ?? (member.Length > 0 ? null : Invalid($"group '{group}': name the member that asks"));

    private static Rejection Invalid(string message) => new(RejectionReason.Invalid, message);
}
