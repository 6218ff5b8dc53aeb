using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client;

/// <summary>The criteria of <see cref="ITopicsClient.SearchAsync"/>. An event must meet all that are given.</summary>
public sealed record EventSearch
{
    /// <summary>A part of the key, the type, the message ID, a header's value or the data. Case is ignored.</summary>
    public string? Text { get; init; }

    /// <summary>The whole key. A topic that is indexed by key is then not scanned.</summary>
    public string? Key { get; init; }

    /// <summary>Types, a key prefix, and conditions on headers and data, as for a consumer group.</summary>
    public TopicFilter? Filter { get; init; }

    /// <summary>Only events that were published at this time or later.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Only events that were published before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Whether <see cref="Since"/> and <see cref="Until"/> refer to the timestamps that Kafka's producers have set.</summary>
    public bool UseProducerTime { get; init; }

    /// <summary>The lowest offset.</summary>
    public long? FromOffset { get; init; }

    /// <summary>The highest offset.</summary>
    public long? ToOffset { get; init; }

    /// <summary>Whether the newest events come first.</summary>
    public bool Backwards { get; init; }

    /// <summary>
    /// Makes the search a live tail, which waits for new events until it is canceled. It begins with the next event, unless
    /// <see cref="Since"/> or <see cref="FromOffset"/> is earlier.
    /// </summary>
    public bool Follow { get; init; }

    /// <summary>Continues after the page that had this <see cref="EventSearchPage.Cursor"/>. Keep the other criteria the same.</summary>
    public string? Cursor { get; init; }
}

/// <summary>The result of one step of a search.</summary>
public sealed class EventSearchPage
{
    /// <summary>The matches of this step. There may be none although the search continues.</summary>
    public IReadOnlyList<FoundEvent> Events { get; init; } = [];

    /// <summary>How many offsets this step has searched.</summary>
    public long Scanned { get; init; }

    /// <summary>How many offsets are left to search.</summary>
    public long Remaining { get; init; }

    /// <summary>The <see cref="EventSearch.Cursor"/> that continues after this page; null on the last page.</summary>
    public string? Cursor { get; init; }

    /// <summary>How many offsets this step has skipped because their only copy is damaged.</summary>
    public long Lost { get; init; }

    /// <summary>Why matches may be missing, such as lost events, or events that retention has removed during the search.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>An event that a search has found.</summary>
public sealed class FoundEvent : Event
{
    internal FoundEvent(P.Event wire)
        : base(wire)
    {
    }

    /// <summary>Its Kafka partition; null unless the topic has Kafka records or several partitions.</summary>
    public int? Partition { get; internal init; }

    /// <summary>Its offset in <see cref="Partition"/>, as Kafka's clients see it.</summary>
    public long? PartitionOffset { get; internal init; }

    /// <summary>Its Kafka timestamp, in milliseconds since 1970; null if <see cref="Partition"/> is null.</summary>
    public long? TimestampUnixMs { get; internal init; }
}
