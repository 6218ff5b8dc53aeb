using System.Globalization;
using System.Text.Json.Serialization;

namespace ActorCluster.Client;

/// <summary>Events for one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Events">At least one.</param>
/// <param name="ExpectedLastOffset">Nothing is published unless this is the topic's last offset; null: any.</param>
public sealed record EventBatch(string Topic, IReadOnlyCollection<NewEvent> Events, long? ExpectedLastOffset = null)
{
    /// <summary>Nothing is published unless each of these keys has this version. See <see cref="IStreamsClient"/>.</summary>
    public IReadOnlyDictionary<string, long>? ExpectedVersions { get; init; }

    /// <summary>The events enter the topic at this time, and get their offsets then; null: at once.</summary>
    public DateTimeOffset? DeliverAt { get; init; }

    /// <summary>The same after a delay, by the cluster's clock.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>
    /// Lets the batch into an aggregate's topic without a decision or an <c>Apply</c>, and its declared events into another topic. A client
    /// refuses both otherwise. An event that <c>Apply</c> rejects makes its stream unloadable.
    /// </summary>
    public bool IsUnchecked { get; init; }

    /// <summary>Whether the events are tried on their aggregate, at the expected version.</summary>
    internal bool IsChecked { get; init; }

    /// <summary>Whether the client has chosen all message IDs, and the application none.</summary>
    internal bool HasRandomIds { get; init; }
}

/// <summary>
/// The offsets of a batch's first and last event, and how many events were not stored because their IDs are known. Delayed events have 0.
/// </summary>
public sealed record PublishedBatch(long FirstOffset, long LastOffset, int Duplicates = 0);

/// <summary>Where reading a topic begins. The default is the first event that the topic still has.</summary>
[JsonConverter(typeof(TopicStartConverter))]
public readonly record struct TopicStart
{
    private readonly string? _text;

    internal TopicStart(string text) => _text = text;

    /// <summary>The first event that the topic still has.</summary>
    public static TopicStart First => default;

    /// <summary>The newest event.</summary>
    public static TopicStart Last => new("last");

    /// <summary>The next event that is published.</summary>
    public static TopicStart Now => new("now");

    internal string InQuery => Uri.EscapeDataString(ToString());

    /// <summary>The event with this offset.</summary>
    public static TopicStart Offset(long offset) => new(offset.ToString(CultureInfo.InvariantCulture));

    /// <summary>The first event that was published at this time or later.</summary>
    public static TopicStart Time(DateTimeOffset time) => new(time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture));

    /// <summary>As HTTP and the command line take it.</summary>
    public override string ToString() => _text ?? "first";
}

/// <summary>What a topic keeps. An event is removed as soon as one of the limits says so. Null is the cluster's default.</summary>
public sealed record TopicSettings
{
    /// <summary>Older events are removed, in milliseconds.</summary>
    public long? MaxAgeMs { get; init; }

    /// <summary>The oldest events are removed while all have more bytes.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>The oldest events are removed while there are more.</summary>
    public long? MaxEvents { get; init; }

    /// <summary>Events are removed once every group and read model has consumed them.</summary>
    public bool? RemoveConsumed { get; init; }

    /// <summary>How long a message ID is remembered, in milliseconds.</summary>
    public long? DuplicateWindowMs { get; init; }

    /// <summary>Makes each key's events a stream: see <see cref="IStreamsClient"/>. It excludes retention, and cannot be undone.</summary>
    public bool? IndexByKey { get; init; }

    /// <summary>Keeps only the last event of each key. An event whose data is empty or JSON's null deletes its key.</summary>
    public bool? Compact { get; init; }

    /// <summary>An event replaces its key's earlier ones no sooner than this, in milliseconds.</summary>
    public long? MinCompactionLagMs { get; init; }

    /// <summary>Shortens the 30 seconds that compaction waits by default, in milliseconds; 0: no limit.</summary>
    public long? MaxCompactionLagMs { get; init; }

    /// <summary>How long compaction keeps an event that deletes its key, in milliseconds; 0: a day.</summary>
    public long? TombstoneRetentionMs { get; init; }
}

/// <summary>How a consumer group treats its members and failures. Times are milliseconds. Null is the cluster's default.</summary>
public sealed record GroupSettings
{
    /// <summary>How long a member may hold an event.</summary>
    public long? RedeliverAfterMs { get; init; }

    /// <summary>A member that holds no event and is silent for so long loses its keys.</summary>
    public long? SessionTimeoutMs { get; init; }

    /// <summary>After so many failed attempts an event becomes a dead letter; 0: never.</summary>
    public long? MaxAttempts { get; init; }

    /// <summary>The pause after an event's first failure. It doubles with each further one.</summary>
    public long? BackoffMs { get; init; }

    /// <summary>The longest such pause.</summary>
    public long? MaxBackoffMs { get; init; }

    /// <summary>Where dead letters are published.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// Whether later events of a dead letter's key wait until it is redriven or discarded. For <c>AddConsumer</c>, null means true.
    /// </summary>
    public bool? BlockKey { get; init; }

    /// <summary>Where the cluster pushes the events.</summary>
    public WebhookSettings? Webhook { get; init; }

    /// <summary>Which events the group gets. An empty filter removes the group's filter.</summary>
    public TopicFilter? Filter { get; init; }
}

/// <summary>Chooses the events of a group. An event must meet every part that is given.</summary>
public sealed record TopicFilter
{
    /// <summary>The event's type must be one of these. <c>*</c> stands for any characters.</summary>
    public IReadOnlyList<string>? Types { get; init; }

    /// <summary>The event's key must begin with this.</summary>
    public string? KeyPrefix { get; init; }

    /// <summary>Conditions like <c>$.total >= 100</c> or <c>@headers.region = 'eu'</c>, which must all hold.</summary>
    public IReadOnlyList<string>? Where { get; init; }
}

/// <summary>A service that is sent each event of a group.</summary>
/// <param name="Url">An http or https URL.</param>
/// <param name="Secret">Signs the requests. Empty where a group is shown.</param>
/// <param name="CloudEvents">Whether the body is a structured CloudEvent.</param>
public sealed record WebhookSettings(string Url, string Secret, bool CloudEvents = false)
{
    /// <summary>The URL, without the secret.</summary>
    public override string ToString() => Url;
}

/// <summary>What a topic holds. Without events its first offset is one more than its last.</summary>
public sealed record TopicSummary(
    string Topic, long FirstOffset, long LastOffset, long Events, long Bytes, IReadOnlyList<string> Groups, TopicSettings Options)
{
    /// <summary>How many more events wait for their time.</summary>
    public long Delayed { get; init; }

    /// <summary>Its open Kafka transactions, ordered by their first offsets. A list of topics leaves them out.</summary>
    public IReadOnlyList<TransactionSummary> OpenTransactions { get; init; } = [];
}

/// <summary>A Kafka transaction that has records in a topic. The topic's own readers stop before the first of them.</summary>
/// <param name="Id">The producer's <c>transactional.id</c>.</param>
/// <param name="FirstOffset">Its first record, in the topic's own offsets.</param>
/// <param name="Since">When it began.</param>
/// <param name="TimesOutAt">When the cluster aborts it.</param>
public sealed record TransactionSummary(string Id, long FirstOffset, DateTimeOffset Since, DateTimeOffset TimesOutAt);

/// <summary>Where a consumer group stands.</summary>
/// <param name="Group">Its name.</param>
/// <param name="Position">Every event up to this offset is acknowledged, removed, or a dead letter that blocks no key.</param>
/// <param name="Lag">How many events are still to be done.</param>
/// <param name="DeadLetters">How many dead letters can be redriven.</param>
/// <param name="Missed">How many events retention removed before the group had done them.</param>
/// <param name="Members">Ordered by name.</param>
/// <param name="Options">Its settings.</param>
public sealed record GroupSummary(
    string Group, long Position, long Lag, int DeadLetters, long Missed, IReadOnlyList<GroupMemberSummary> Members, GroupSettings Options)
{
    /// <summary>The event after <see cref="Position"/> if an attempt at it has failed; otherwise null.</summary>
    public FailingEventSummary? Failing { get; init; }

    /// <summary>Whether it gets no events until it is resumed.</summary>
    public bool Paused { get; init; }

    /// <summary>How many events expired before the group had done them.</summary>
    public long Expired { get; init; }

    /// <summary>How many of its dead letters block their keys.</summary>
    public int BlockedKeys { get; init; }

    /// <summary>How many events wait behind those dead letters. A new event counts once a member has asked for events.</summary>
    public int Waiting { get; init; }

    /// <summary>Whether the filter in <see cref="Options"/> comes from a consumer's code, and so ends with that code.</summary>
    public bool FilterIsDeclared { get; init; }

    /// <summary>Why the filter cannot match the topic's newest events; null if it can.</summary>
    public string? FilterProblem { get; init; }
}

/// <summary>An event, how many attempts at it have failed, why the last one has, and when its pause ends if it has one.</summary>
public sealed record FailingEventSummary(long Offset, int Failures, string Reason, DateTimeOffset? RetryAt);

/// <summary>A member, the generation in which it joined, and how many events it holds.</summary>
public sealed record GroupMemberSummary(string Member, long Generation, int Held);

/// <summary>Which events a member wants.</summary>
internal sealed record MemberDeclaration(string Member, TopicFilter? Filter, IEnumerable<string> HandledTypes)
{
    public string[]? IgnoredTypes { get; init; }
}
