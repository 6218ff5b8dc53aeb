using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Core.Events;

/// <summary>An operation on one topic, other than publishing and the exclusive fetch.</summary>
internal abstract record TopicChange(string Topic) : EventOperation;

/// <summary>Creates a topic, or replaces its options.</summary>
internal sealed record ConfigureTopic(string Topic, TopicOptions Options) : TopicChange(Topic)
{
    /// <summary>Changes only these options, and keeps the others; null: all.</summary>
    public ChangedOptions? Only { get; init; }
}

/// <summary>Removes a topic's events, groups and options. Its offsets are never used again.</summary>
internal sealed record DeleteTopic(string Topic) : TopicChange(Topic);

/// <summary>Does what the clock has made due: removes old events, takes back overdue ones, dismisses silent members.</summary>
internal sealed record MaintainTopic(string Topic) : TopicChange(Topic);

/// <summary>An operation on one consumer group.</summary>
internal abstract record GroupChange(string Topic, string Group) : TopicChange(Topic)
{
    /// <summary>The rule of a change that affects only the group, and whose result is the group's position.</summary>
    internal virtual void ApplyTo(ConsumerGroup group, long nowUnixMs)
    {
    }
}

/// <summary>Creates a group at <paramref name="From"/>, or replaces its options and leaves it where it is.</summary>
internal sealed record ConfigureGroup(string Topic, string Group, GroupOptions Options, StartAt From = default) : GroupChange(Topic, Group)
{
    /// <summary>Changes only these options, and keeps the others; null: all.</summary>
    public ChangedOptions? Only { get; init; }
}

/// <summary>Forgets a group.</summary>
internal sealed record DeleteGroup(string Topic, string Group) : GroupChange(Topic, Group);

/// <summary>Moves a group, forwards or back, and fences all its members.</summary>
internal sealed record SeekGroup(string Topic, string Group, StartAt To) : GroupChange(Topic, Group);

/// <summary>Hands a member the next events of its keys. A member joins by asking.</summary>
internal sealed record ReceiveEvents(string Topic, string Group, string Member, int MaxEvents) : GroupChange(Topic, Group)
{
    /// <summary>How long the member may hold them; 0: as the group says.</summary>
    public long RedeliverAfterMs { get; init; }

    /// <summary>That time for a group without options of its own, from the settings of the node that was asked; 0: none.</summary>
    public long FallbackRedeliverAfterMs { get; init; }

    /// <summary>At most one event of each key, so that all can be processed at the same time.</summary>
    public bool OnePerKey { get; init; }

    /// <summary>Limits the search for free events in bytes too. Entries of earlier releases limit only their number.</summary>
    public bool IsScanShort { get; init; }

    /// <summary>The member also gets the free keys of silent members. Entries of earlier releases leave those alone.</summary>
    public bool StandsIn { get; init; }

    /// <summary>The answer has no redriven event behind a later one of its key, which settling "up to" the later one would cover.</summary>
    public bool IsAscending { get; init; }

    /// <summary>The member has restarted or lost an answer: what it holds is handed out again, in a new generation.</summary>
    public bool Rejoin { get; init; }

    /// <summary>Where the group begins if it does not exist; null: it must exist.</summary>
    public StartAt? CreateAt { get; init; } = StartAt.First;

    /// <summary>The search for free events ends while the group has so many unsettled ones.</summary>
    internal int MaxOpen { get; init; } = GroupBacklog.MaxOpen;

    /// <summary>Not 0 only for a <see cref="ReceiveNext"/>.</summary>
    internal long Ticket { get; init; }
}

/// <summary>Says what became of events that a member holds.</summary>
internal sealed record SettleEvents(
    string Topic, string Group, string Member, long Generation, Settlement Outcome, IReadOnlyList<long> Offsets)
    : GroupChange(Topic, Group)
{
    /// <summary>Also all events that the member holds up to and with this offset.</summary>
    public long UpTo { get; init; }

    /// <summary>The pause before the next delivery, or the extension, from now; null: as the group says.</summary>
    public long? DelayMs { get; init; }

    /// <summary>Why they are refused.</summary>
    public string Reason { get; init; } = "";

    /// <summary>
    /// The <see cref="DeliveredEvent.Delivery"/> of each offset. Nothing is settled unless the member holds every event in that delivery,
    /// so a repeated refusal does not count for the next one. Null: any delivery.
    /// </summary>
    public IReadOnlyList<int>? Deliveries { get; init; }
}

/// <summary>What became of an event; numbered as in the log.</summary>
internal enum Settlement
{
    /// <summary>It is done.</summary>
    Acknowledge = 0,

    /// <summary>The attempt has failed.</summary>
    Refuse = 1,

    /// <summary>No attempt can succeed: it becomes a dead letter at once.</summary>
    DeadLetter = 2,

    /// <summary>The member needs more time.</summary>
    Extend = 3,

    /// <summary>It was not attempted.</summary>
    Release = 4,
}

/// <summary>A member gives up its keys and events. It changes nothing if the member has another generation; 0 matches any.</summary>
internal sealed record LeaveGroup(string Topic, string Group, string Member, long Generation = 0) : GroupChange(Topic, Group)
{
    internal override void ApplyTo(ConsumerGroup group, long nowUnixMs) => group.Leave(this);
}

/// <summary>Hands dead letters to their group again, or discards them. Without offsets it means all.</summary>
internal sealed record RedriveGroup(string Topic, string Group, IReadOnlyList<long> Offsets, bool Discard = false)
    : GroupChange(Topic, Group);

/// <summary>The result of a <see cref="TopicChange"/>.</summary>
/// <param name="Position">The group's position afterwards; zero where there is no group.</param>
internal sealed record TopicChanged(Offset Position = default) : EventResult
{
    /// <summary>Whether the topic or group was created.</summary>
    public bool IsNew { get; init; }

    /// <summary>How many events were settled, redriven or discarded.</summary>
    public int Count { get; init; }

    /// <summary>How many dead letters could not be redriven, because both the event and its copy are removed.</summary>
    public int Gone { get; init; }

    /// <summary>Offsets that were not settled, because the member does not hold them.</summary>
    public IReadOnlyList<long> NotHeld { get; init; } = [];
}

/// <summary>The result of <see cref="ReceiveEvents"/>.</summary>
/// <param name="Generation">The generation in which the member joined; it settles events with it.</param>
/// <param name="Events">Those of one key are in order.</param>
/// <param name="RedeliverAfterMs">How long it may hold them.</param>
internal sealed record Received(long Generation, IReadOnlyList<DeliveredEvent> Events, long RedeliverAfterMs) : EventResult
{
    /// <summary>See <see cref="GroupEpochs"/>. 0 without events.</summary>
    internal long Epoch { get; init; }
}

/// <summary>An event, and how often the group was handed it, from 1.</summary>
internal sealed record DeliveredEvent(Event Event, int Delivery);
