using System.Collections.ObjectModel;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;

namespace ActorCluster.Core.Events;

/// <summary>Operations on topics and consumer groups.</summary>
internal abstract record EventOperation : Operation
{
    private protected EventOperation()
    {
    }
}

/// <summary>Appends events to a topic, in order; the topic comes into being with its first event.</summary>
/// <param name="Topic">A <see cref="Names">name</see>.</param>
/// <param name="Events">At least one.</param>
internal sealed record Publish(string Topic, IReadOnlyList<NewEvent> Events) : EventOperation
{
    /// <summary>The trace in which they are published; null for none. It changes nothing but what their readers are told.</summary>
    public TraceContext? Trace { get; init; }

    /// <summary>The command is refused unless this is the topic's last offset; null: any.</summary>
    public Offset? ExpectedLast { get; init; }

    /// <summary>Ties the events to a branch of the last key-value transaction before it in the same command.</summary>
    public PublishWhen When { get; init; }

    /// <summary>The command is refused unless each key had its version before the command. The topic must be indexed by key.</summary>
    internal IReadOnlyList<KeyVersionCheck> ExpectedVersions { get; init; } = [];

    /// <summary>The events enter the topic at this time; 0: at once.</summary>
    internal long DeliverAtUnixMs { get; init; }

    /// <summary>The events enter the topic after this time, by the log's clock.</summary>
    internal long DelayMs { get; init; }

    /// <summary>The Kafka producer whose open transaction the records belong to; null for none.</summary>
    internal long? Transaction { get; init; }

    /// <summary>The partition of Kafka records, which have no message IDs and no delay; null for other events.</summary>
    internal int? Partition { get; init; }

    internal bool HasCondition => ExpectedLast is not null || ExpectedVersions.Count > 0;

    /// <summary>The <see cref="EventDigest.Command"/> to store with its message IDs; 0 for none.</summary>
    internal ulong CommandDigest { get; init; }

    /// <summary>Whether a handler or a workflow commits it. See <see cref="DerivedMessageId"/>.</summary>
    internal bool IsAppliedOnce { get; init; }

    /// <summary>When the events enter the topic if they are published now.</summary>
    internal long DueAt(long nowUnixMs) => Math.Max(DeliverAtUnixMs, nowUnixMs + DelayMs);
}

/// <summary>How many events a key must have.</summary>
internal readonly record struct KeyVersionCheck(string Key, long Version)
{
    /// <summary>Only requires the index.</summary>
    public const long Any = -1;
}

/// <summary>The branch of a transaction that a <see cref="Publish"/> belongs to; numbered as in the log.</summary>
internal enum PublishWhen
{
    Always = 0,
    TxnSucceeded = 1,
    TxnFailed = 2,
}

/// <summary>A publish of the branch that was not taken.</summary>
internal sealed record SkippedPublish(Publish Publish) : EventOperation;

/// <summary>A publish of a command that was applied before.</summary>
internal sealed record RepeatedPublish(Publish Publish) : EventOperation;

/// <summary>An event to be published.</summary>
/// <param name="Type">What kind of event, in the publisher's own words; may be empty.</param>
/// <param name="Key">What it is about; may be empty.</param>
/// <param name="Data">JSON where it is to be projected.</param>
internal sealed record NewEvent(string Type, string Key, ReadOnlyMemory<byte> Data)
{
    /// <summary>Events with the same ID are stored once within the topic's window; empty for none.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>Texts of the publisher's own.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <inheritdoc cref="Event.IsBinary"/>
    public bool IsBinary { get; init; }

    /// <inheritdoc cref="Event.ExpiresAfterMs"/>
    public long ExpiresAfterMs { get; init; }

    /// <inheritdoc cref="Event.Form"/>
    internal RecordForm? Form { get; init; }

    /// <summary>A Kafka record has its trace in its own headers.</summary>
    internal Event StoredAt(long offset, long atUnixMs, TraceContext? trace) => new(new(offset), atUnixMs, Type, Key, Data)
    {
        Trace = Form is not null && Headers.Count > 0
            ? TraceContext.Parse(Headers.GetValueOrDefault("traceparent"), Headers.GetValueOrDefault("tracestate"))
            : trace,
        MessageId = MessageId,
        Headers = Headers,
        IsBinary = IsBinary,
        ExpiresAfterMs = ExpiresAfterMs,
        Form = Form,
    };
}

/// <summary>Hands the next events to one member of a group; another member meanwhile is told that the group is busy.</summary>
/// <param name="Topic">The topic; nothing is handed out while it has no events.</param>
/// <param name="Group">A name; every group has a position of its own.</param>
/// <param name="Member">Who asks: the same name again is the same member, after a restart too. Not empty.</param>
/// <param name="MaxEvents">At least 1.</param>
/// <param name="RedeliverAfterMs">How long they are this member's alone; at least 1.</param>
internal sealed record FetchGroup(string Topic, string Group, string Member, int MaxEvents, long RedeliverAfterMs) : EventOperation;

/// <summary>Everything up to and with <paramref name="Offset"/> is done. Repeating it changes nothing.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The group.</param>
/// <param name="Member">Who was handed the events.</param>
/// <param name="Offset">Within what was handed out to this member last, or done already.</param>
internal sealed record AcknowledgeGroup(string Topic, string Group, string Member, Offset Offset) : EventOperation;
