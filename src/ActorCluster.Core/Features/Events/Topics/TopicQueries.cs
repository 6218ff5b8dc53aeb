using System.Text.Json.Serialization;

namespace ActorCluster.Core.Events;

/// <summary>Questions that <see cref="EventStore.Ask(EventQuery)"/> answers.</summary>
internal abstract record EventQuery : Query;

/// <summary>Asks for <see cref="TopicStatuses"/>: of one topic, which must exist, or of all.</summary>
internal sealed record TopicStatusQuery(string? Topic = null) : EventQuery
{
    /// <summary>Of all: only those whose names begin with this.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Of all: only those from this name on.</summary>
    public string From { get; init; } = "";

    /// <summary>Of all: at most so many.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <summary>Of all: only those whose names this accepts.</summary>
    public Func<string, bool> Includes { get; init; } = _ => true;
}

/// <summary>Topics, ordered by name.</summary>
internal sealed record TopicStatuses(IReadOnlyList<TopicStatus> Topics) : QueryResult;

/// <summary>What a topic holds.</summary>
/// <param name="Topic">Its name.</param>
/// <param name="FirstOffset">The first event that it still has; one more than the last if it has none.</param>
/// <param name="LastOffset">The last offset that was given to an event.</param>
/// <param name="Bytes">Of its events' data, types, keys, IDs and headers.</param>
/// <param name="Groups">The names of its groups.</param>
/// <param name="Options">What it keeps.</param>
internal sealed record TopicStatus(
    string Topic, long FirstOffset, long LastOffset, long Bytes, IReadOnlyList<string> Groups, TopicOptions Options)
{
    /// <summary>How many events it has.</summary>
    public long Events => LastOffset - FirstOffset + 1 - Gaps;

    internal long Gaps { get; init; }

    /// <summary>How many more events wait for their time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Delayed { get; init; }

    /// <summary>How many partitions Kafka clients see; null for one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int? Partitions { get; init; }

    /// <summary>Ordered by their first offsets; null if there are none. Only the HTTP route for one topic sets it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<OpenTransaction>? OpenTransactions { get; init; }
}

/// <summary>A Kafka transaction that has records in a topic. The topic's own readers stop before the first of them.</summary>
/// <param name="Id">The producer's <c>transactional.id</c>.</param>
/// <param name="FirstOffset">Its first record, in the topic's own offsets.</param>
/// <param name="Since">When it began.</param>
/// <param name="TimesOutAt">When the cluster aborts it.</param>
internal sealed record OpenTransaction(string Id, long FirstOffset, DateTimeOffset Since, DateTimeOffset TimesOutAt);

/// <summary>Asks for <see cref="GroupStatuses"/>: of the group with this name, if there is one, or of all of a topic.</summary>
internal sealed record GroupStatusQuery(string Topic, string? Group = null) : EventQuery
{
    /// <summary>Of all: only those whose names begin with this.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Of all: only those from this name on.</summary>
    public string From { get; init; } = "";

    /// <summary>Of all: at most so many.</summary>
    public int Limit { get; init; } = int.MaxValue;
}

/// <summary>Groups, ordered by name, and their topic's last offset.</summary>
internal sealed record GroupStatuses(IReadOnlyList<GroupStatus> Groups, Offset Last) : QueryResult;

/// <summary>Where a consumer group stands.</summary>
/// <param name="Group">Its name.</param>
/// <param name="Position">Every event up to this offset is acknowledged, a dead letter, or removed.</param>
/// <param name="Lag">How many events are still to be done.</param>
/// <param name="DeadLetters">How many dead letters can be redriven.</param>
/// <param name="Missed">How many events retention removed before the group had done them.</param>
/// <param name="Members">Ordered by name.</param>
/// <param name="Delivery">What keeps an exclusive fetch waiting.</param>
/// <param name="Options">With the name of the dead-letter topic, and without the web hook's secret.</param>
internal sealed record GroupStatus(
    string Group, long Position, long Lag, int DeadLetters, long Missed, IReadOnlyList<GroupMemberStatus> Members,
    GroupDelivery? Delivery, GroupOptions Options)
{
    /// <summary>The event after <see cref="Position"/> if an attempt at it has failed; otherwise null.</summary>
    public FailingEvent? Failing { get; init; }

    /// <summary>Whether it gets no events until it is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>How many events expired before the group had done them.</summary>
    public long Expired { get; init; }

    /// <summary>How many of its dead letters block their keys.</summary>
    public int BlockedKeys { get; init; }

    /// <summary>How many events wait behind those dead letters, among the events that the group has looked at.</summary>
    public int Waiting { get; init; }

    /// <summary>Whether its filter is one that a member has declared.</summary>
    internal bool HasDeclaredFilter { get; init; }

    /// <summary>The ID of a group of Kafka consumers, which has only a position and a lag here; null for the topic's own groups.</summary>
    public string? KafkaGroup { get; init; }
}

/// <summary>An event that a group has tried in vain.</summary>
/// <param name="Offset">The event.</param>
/// <param name="Failures">How many attempts have failed.</param>
/// <param name="Reason">Why the last one has.</param>
/// <param name="RetryAt">When its pause ends; null if it is held, ready, or a dead letter that blocks its key.</param>
internal sealed record FailingEvent(long Offset, int Failures, string Reason, DateTimeOffset? RetryAt);

/// <summary>A member, the generation in which it joined, and how many events it holds.</summary>
internal sealed record GroupMemberStatus(string Member, long Generation, int Held);

/// <summary>Asks for the offset that a start stands for now.</summary>
internal sealed record OffsetQuery(string Topic, StartAt Start) : EventQuery;

/// <summary>The answer to an <see cref="OffsetQuery"/>, with the first offset that the topic still has.</summary>
internal sealed record OffsetResult(Offset Offset, Offset First) : QueryResult;

/// <summary>Asks when a member's next <see cref="ReceiveEvents"/> is worth an entry of the log.</summary>
internal sealed record ReceiveDueQuery(string Topic, string Group, string Member) : EventQuery
{
    /// <summary>Whether the query is rejected if the member's next event is lost.</summary>
    internal bool FailsAtLoss { get; init; }
}

/// <param name="AtUnixMs">0: at once; <see cref="long.MaxValue"/>: not before the topic changes.</param>
/// <param name="Generation">The member's; 0 if it is none.</param>
internal sealed record ReceiveDue(long AtUnixMs, long Generation) : QueryResult
{
    /// <summary>A delivery whose answer is lost would make its events dead letters.</summary>
    public bool HasOneAttempt { get; init; }

    /// <summary>The group has no options of its own, so the nodes' setting says how long its members hold events.</summary>
    public bool HasDefaultOptions { get; init; }

    /// <summary>A redriven event waits behind later events of its key.</summary>
    public bool HasEventsOutOfOrder { get; init; }

    /// <summary>Without <see cref="ReceiveEvents.IsScanShort"/>, one entry might read so much that all other requests wait.</summary>
    public bool NeedsShortScan { get; init; }

    /// <summary>Whether the group has a member besides this one.</summary>
    public bool HasOtherMembers { get; init; }

    /// <summary>When a receive with <see cref="ReceiveEvents.StandsIn"/> may find events of a silent member's keys.</summary>
    public long StandInAtUnixMs { get; init; } = long.MaxValue;

    /// <summary>If there are only events without a key for the member: how many. Any other member may take them first.</summary>
    public int ForAnyMember { get; init; }

    /// <summary>The group is paused or has a filter, so a publish may bring it nothing.</summary>
    internal bool IsSelective { get; init; }
}

/// <summary>Asks in which deliveries a member holds some events.</summary>
internal sealed record HeldDeliveriesQuery(string Topic, string Group, string Member, IReadOnlyList<long> Offsets) : EventQuery;

/// <summary>The <see cref="DeliveredEvent.Delivery"/> for each offset of the query; 0 if the member does not hold it.</summary>
internal sealed record HeldDeliveries(IReadOnlyList<int> Deliveries) : QueryResult;

/// <summary>Asks what the leader has to do for topics.</summary>
internal sealed record TopicDutiesQuery : EventQuery;

/// <param name="Maintenance">When each topic that waits for the clock needs a <see cref="MaintainTopic"/>.</param>
/// <param name="Webhooks">The groups whose events are pushed.</param>
internal sealed record TopicDuties(IReadOnlyList<(string Topic, long AtUnixMs)> Maintenance, IReadOnlyList<WebhookGroup> Webhooks)
    : QueryResult
{
    /// <summary>In the reason of a failed attempt, marks a long pause that a web hook has asked for.</summary>
    public const string AskedPause = ", Retry-After ";

    /// <summary>For each web hook with events in an <see cref="AskedPause"/>: the one whose pause ends last.</summary>
    public IReadOnlyList<(string Topic, string Group, FailingEvent Event)> Pauses { get; init; } = [];

    /// <summary>When the next hold, back-off or delay of an event ends; <see cref="long.MaxValue"/>: never.</summary>
    public long RedeliveryAtUnixMs { get; init; } = long.MaxValue;

    /// <summary>The earliest <see cref="Maintenance"/> that clients wait for: delayed events, or the next part of an index.</summary>
    internal long AwaitedAtUnixMs { get; init; } = long.MaxValue;
}

/// <summary>A group whose events are pushed, and how long one request may take.</summary>
internal sealed record WebhookGroup(string Topic, string Group, Webhook Webhook, long TimeoutMs)
{
    /// <inheritdoc cref="Groups.ReusedOffsets.AfterUnixMs"/>
    internal long? ReusesOffsetsAfterUnixMs { get; init; }
}

/// <summary>Asks for the web hook of one group.</summary>
internal sealed record WebhookQuery(string Topic, string Group) : EventQuery;

/// <summary>The answer to a <see cref="WebhookQuery"/>; null if the group has no web hook, or does not exist.</summary>
internal sealed record WebhookResult(WebhookGroup? Group) : QueryResult;
