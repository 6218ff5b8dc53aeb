using System.Buffers.Text;
using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Core.Events;

/// <summary>What can be said of a <see cref="TopicChange"/> without looking at the topic.</summary>
internal static class TopicChangeRules
{
    private const long DayMs = EventRules.MaxRedeliverAfterMs;
    private const int MaxUrlLength = 2000;

    /// <summary>What is wrong with its form, or null.</summary>
    public static Rejection? Check(TopicChange change) =>
        Names.Check("topic", change.Topic)
        ?? (change is GroupChange { Group: var group } ? Names.Check("group", group) : null)
        ?? change switch
        {
            // A partial update is checked once it is merged with the stored options.
            ConfigureTopic { Only: not null } or ConfigureGroup { Only: not null } => null,
            ConfigureTopic configure => Check(configure.Options),
            ConfigureGroup configure => Check(configure.Topic, configure.Options) ?? Check(configure.From),
            SeekGroup seek => Check(seek.To),
            ReceiveEvents receive => Range("the length of the member's name", receive.Member.Length, 1, Names.MaxLength)
                ?? Range("max", receive.MaxEvents, 1)
                ?? Range("redeliverAfterMs", receive.RedeliverAfterMs, 0, DayMs)
                ?? Range("fallbackRedeliverAfterMs", receive.FallbackRedeliverAfterMs, 0, DayMs)
                ?? Check(receive.CreateAt ?? default),
            SettleEvents settle => Check(settle),
            DeclareInterest declare => Range("the length of the member's name", declare.Member.Length, 1, Names.MaxLength)
                ?? Range("the number of handled types", declare.HandledTypes.Length, 0, MemberInterests.MaxHandledTypes)
                ?? (Array.Exists(declare.HandledTypes, type => type is null) ? Invalid("a handled type is null") : null)
                ?? Range("the number of ignored types", declare.IgnoredTypes.Length, 0, MemberInterests.MaxHandledTypes)
                ?? (Array.Exists(declare.IgnoredTypes, type => type is null) ? Invalid("an ignored type is null") : null)
                ?? (declare.IgnoredTypes.Intersect(declare.HandledTypes).Any() ? Invalid("a type is both handled and ignored") : null)
                ?? FilterRules.Check(declare.Filter ?? GroupFilter.Empty),
            _ => null,
        };

    internal static Rejection? Check(StartAt start) =>
        !Enum.IsDefined(start.Kind) ? Invalid($"there is no start of kind {start.Kind}")
        : start.Kind == StartKind.Offset ? Range("the offset", start.Value, 1)
        : null;

    internal static Rejection? Range(string name, long value, long min, long max = long.MaxValue) => value >= min && value <= max
        ? null
        : Invalid($"{name} is {value}: give {(max == long.MaxValue ? $"{min} or more" : $"{min} to {max}")}");

    private static Rejection? Check(TopicOptions options) =>
        Range("maxAgeMs", options.MaxAgeMs, 0, EventRules.CenturyMs)
        ?? Range("maxBytes", options.MaxBytes, 0)
        ?? Range("maxEvents", options.MaxEvents, 0)
        ?? Range("duplicateWindowMs", options.DuplicateWindowMs, 0, 7 * DayMs)
        ?? Range("minCompactionLagMs", options.MinCompactionLagMs, 0)
        ?? Range("maxCompactionLagMs", options.MaxCompactionLagMs, options.MaxCompactionLagMs == 0 ? 0 : options.MinCompactionLagMs)
        ?? Range("tombstoneRetentionMs", options.TombstoneRetentionMs, 0)
        ?? (options is { Compact: true, IndexByKey: true }
            ? Invalid("a topic with indexByKey cannot be compacted, which would cut its streams")
            : null)
        ?? (options is { Compact: true, MaxEvents: > 0 }
            ? Invalid("a compacted topic cannot have maxEvents: limit it with maxBytes or maxAgeMs")
            : null)
        ?? (options is { IndexByKey: true, HasRetention: true }
            ? Invalid("a topic with indexByKey cannot have retention, which would cut its streams: erase keys instead")
            : null);

    private static Rejection? Check(string topic, GroupOptions options) =>
        Range("redeliverAfterMs", options.RedeliverAfterMs, 1, DayMs)
        ?? Range("sessionTimeoutMs", options.SessionTimeoutMs, 1000, DayMs)
        ?? Range("maxAttempts", options.MaxAttempts, 0)
        ?? Range("backoffMs", options.BackoffMs, 0, DayMs)
        ?? Range("maxBackoffMs", options.MaxBackoffMs, options.BackoffMs, DayMs)
        ?? (options.DeadLetterTopic is { } dead ? Names.Check("dead-letter topic", dead) : null)
        ?? (options.DeadLetterTopic == topic ? Invalid($"topic '{topic}' cannot take its own dead letters: name another one") : null)
        ?? (options.Webhook is { } webhook ? Check(webhook) : null)
        ?? (options.Filter is { } filter ? FilterRules.Check(filter) : null);

    /// <summary>The URL is not parsed here: what a parser accepts can change with the runtime, and entries must replay alike.</summary>
    private static Rejection? Check(Webhook webhook) =>
        Range("the length of the web hook's URL", webhook.Url.Length, 1, MaxUrlLength)
        ?? (webhook.Secret.Length == 0 ? Invalid("the web hook's secret is empty: it is never shown, so give it with each change") : null)
        ?? Range("the length of the web hook's secret", webhook.Secret.Length, 1, MaxUrlLength)
        ?? (webhook.Secret.StartsWith(Webhook.SecretPrefix, StringComparison.Ordinal)
            && !(Base64.IsValid(webhook.Secret.AsSpan(Webhook.SecretPrefix.Length), out var length) && length > 0)
            ? Invalid($"a secret that begins with {Webhook.SecretPrefix} must go on in base64, with its padding of =")
            : null);

    private static Rejection? Check(SettleEvents settle) =>
        !Enum.IsDefined(settle.Outcome) ? Invalid($"there is no outcome {settle.Outcome}")
        : settle.Offsets.Count == 0 && settle.UpTo < 1 ? Invalid("name the events: give offsets or upTo")
        : settle.Deliveries is { } deliveries && CheckDeliveries(settle, deliveries) is { } problem ? Invalid(problem)
        : Range("an offset", settle.Offsets.DefaultIfEmpty(1).Min(), 1)
            ?? Range("delayMs", settle.DelayMs ?? 1, settle.Outcome == Settlement.Extend ? 1 : 0, DayMs);

    private static string? CheckDeliveries(SettleEvents settle, IReadOnlyList<int> deliveries) =>
        settle.Outcome != Settlement.Refuse ? "only refuse takes deliveries"
        : settle.UpTo > 0 ? "deliveries go with offsets: leave out upTo"
        : deliveries.Count != settle.Offsets.Count ? "give one number in deliveries for each offset"
        : deliveries.Any(delivery => delivery < 1) ? "deliveries count from 1"
        : null;

    private static Rejection Invalid(string message) => new(RejectionReason.Invalid, message);
}
