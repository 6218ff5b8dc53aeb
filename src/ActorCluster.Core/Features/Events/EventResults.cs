using System.Collections.ObjectModel;
using System.Diagnostics;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Partitions;

namespace ActorCluster.Core.Events;

/// <summary>One event of a topic.</summary>
/// <param name="Offset">Where it stands.</param>
/// <param name="AtUnixMs">The state machine's clock when it was published, in milliseconds since 1970 (UTC).</param>
/// <param name="Type">The publisher's.</param>
/// <param name="Key">The publisher's.</param>
/// <param name="Data">The publisher's, shared with the command that brought it.</param>
internal sealed record Event(Offset Offset, long AtUnixMs, string Type, string Key, ReadOnlyMemory<byte> Data)
{
    /// <summary>The trace in which it was published; null for none, and where a member of an earlier release has lost it.</summary>
    public TraceContext? Trace { get; init; }

    /// <summary>The publisher's; empty for none.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>Texts of the publisher's own.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The data is not JSON, even if it looks like it.</summary>
    public bool IsBinary { get; init; }

    /// <summary>Groups pass over the event once it is so old; 0: never.</summary>
    public long ExpiresAfterMs { get; init; }

    /// <summary>It was erased or compacted, and has no content. Readers pass over it.</summary>
    public bool IsErased => ErasedBytes > 0 || IsGap;

    /// <summary>Stands for an offset whose event was dropped. Unlike an erased event, it has no time and no size.</summary>
    internal bool IsGap { get; private init; }

    /// <summary>Stands for an event that cannot be read. Only rules see it. Its time and size are estimates.</summary>
    internal bool IsLost { get; init; }

    /// <summary>What an erased event counted for retention. It still does, so erasing needs to read no file.</summary>
    internal int ErasedBytes { get; init; }

    /// <summary>Null unless a Kafka client has produced it.</summary>
    internal RecordForm? Form { get; init; }

    /// <summary>The same as the parent of an <see cref="Activity"/> in which the event is processed; the default for none.</summary>
    public ActivityContext TraceContext => Trace?.ToActivityContext() ?? default;

    /// <summary>Stands for a stored batch, whose bytes are its data, and whose last event has its offset.</summary>
    internal bool IsBatch { get; init; }

    /// <summary>Takes the offset that Kafka gives to the end of a transaction. Other erased events have no form.</summary>
    internal bool IsMarker => ErasedBytes > 0 && Form is not null;

    internal static Event Marker(long offset, long atUnixMs) =>
        new(new(offset), atUnixMs, "", "", default) { ErasedBytes = 1, Form = new(atUnixMs, HasNullValue: false, null, default) };

    internal static Event Gap(long offset) => new(new(offset), 0, "", "", default) { IsGap = true };

    internal Event Erased() => IsGap ? this : new(Offset, AtUnixMs, "", "", default) { ErasedBytes = (int)EventChunk.SizeOf(this) };
}

/// <summary>What operations on topics and groups give.</summary>
internal abstract record EventResult : OperationResult
{
    private protected EventResult()
    {
    }
}

/// <summary>The offsets of the first and the last event; zero for delayed events, and for a branch that was not taken.</summary>
internal sealed record Published(Offset First, Offset Last) : EventResult
{
    /// <summary>How many events were not stored, because their message IDs are known.</summary>
    public int Duplicates { get; init; }

    /// <summary>The offset of each event if there are duplicates. Otherwise empty: the offsets are consecutive.</summary>
    public IReadOnlyList<long> Offsets { get; init; } = [];
}

/// <param name="Events">What is handed out; empty where there is nothing, or where the group is busy.</param>
/// <param name="Position">The last offset the group has acknowledged.</param>
/// <param name="Busy">Who has them, where it is another member.</param>
internal sealed record Fetched(IReadOnlyList<Event> Events, Offset Position, BusyGroup? Busy) : EventResult;

/// <param name="Member">Has the group's events.</param>
/// <param name="UntilUnixMs">From then on another member gets them, in milliseconds since 1970 (UTC).</param>
internal sealed record BusyGroup(string Member, long UntilUnixMs);

/// <param name="Position">The last offset the group has acknowledged.</param>
internal sealed record Acknowledged(Offset Position) : EventResult;

/// <summary>Reads a topic.</summary>
/// <param name="Topic">A topic without events reads as an empty one.</param>
/// <param name="From">The first offset wanted; at least 1.</param>
/// <param name="MaxEvents">At least 1.</param>
/// <param name="MaxBytes">Of data; the first event comes whatever its size.</param>
internal sealed record EventsQuery(string Topic, Offset From, int MaxEvents, int MaxBytes) : Query
{
    /// <summary>If retention has removed the first event wanted, the answer begins later. Otherwise the query is refused.</summary>
    public bool SkipsRemoved { get; init; }

    /// <summary>Says whether the reader takes a stored batch as one <see cref="Event.IsBatch"/>; null if it takes none.</summary>
    internal Func<ReadOnlyMemory<byte>, bool>? TakesBatch { get; init; }

    /// <summary>Whether a page of recent events is to have its <see cref="EventsResult.Versions"/>.</summary>
    internal bool TakesVersions { get; init; }
}

/// <param name="Events">In order, from the first one wanted.</param>
/// <param name="Last">The topic's last offset.</param>
internal sealed record EventsResult(IReadOnlyList<Event> Events, Offset Last) : QueryResult
{
    /// <summary>The first offset that the topic still has.</summary>
    public Offset First { get; init; } = Offset.First;

    /// <inheritdoc cref="EventLog.LostThrough"/>
    internal long LostThrough { get; init; }

    /// <summary>How many offsets retention has taken from a reader that asked for this page at a position, and up to where.</summary>
    internal (long Count, Offset Through) LostAfter(long position)
    {
        var through = Math.Max(First.Value - 1, Math.Min(LostThrough, Events is [.., var last] ? last.Offset.Value : 0));
        return (Math.Max(0, through - position) - Events.Count(each => !each.IsGap && each.Offset.Value <= through), new(through));
    }

    /// <summary>See <see cref="TopicTransactions.AwaitedOffset"/>; 0 while no transaction is open.</summary>
    internal long Awaited { get; init; }

    /// <summary>Whether a tombstone deletes its key from the topic.</summary>
    internal bool IsCompacted { get; init; }

    /// <inheritdoc cref="Streams.RecentVersions.Of" path="/returns"/>
    internal long[] Versions { get; init; } = [];
}

/// <summary>Which topics there are.</summary>
internal sealed record TopicsQuery : Query;

/// <param name="Topics">Ordered by name.</param>
internal sealed record TopicsResult(IReadOnlyList<TopicInfo> Topics) : QueryResult;

/// <param name="Topic">Its name.</param>
/// <param name="Last">Its last offset.</param>
internal sealed record TopicInfo(string Topic, Offset Last);

/// <summary>Where a consumer group stands.</summary>
internal sealed record GroupQuery(string Topic, string Group) : Query
{
    /// <summary>Asks for <see cref="GroupResult.Exists"/> too. Without it, results equal those that earlier releases gave.</summary>
    public bool WithExistence { get; init; }
}

/// <param name="Position">The last offset it has acknowledged; 0 for a group never heard of.</param>
/// <param name="Last">The topic's last offset.</param>
/// <param name="Delivery">What is handed out and not yet acknowledged.</param>
internal sealed record GroupResult(Offset Position, Offset Last, GroupDelivery? Delivery) : QueryResult
{
    /// <summary>False for a group that was never created, or was deleted; null if it was not asked for.</summary>
    public bool? Exists { get; init; }

    internal bool IsPaused { get; init; }

    internal bool HasFilter { get; init; }

    /// <summary>Set if the group's next event is known to be lost.</summary>
    internal LostEvents? Loss { get; init; }
}

/// <summary>Events in the hands of a member.</summary>
/// <param name="Member">Whose.</param>
/// <param name="Last">Up to which offset; from the group's position on.</param>
/// <param name="UntilUnixMs">From then on another member gets them, in milliseconds since 1970 (UTC).</param>
internal sealed record GroupDelivery(string Member, Offset Last, long UntilUnixMs);
