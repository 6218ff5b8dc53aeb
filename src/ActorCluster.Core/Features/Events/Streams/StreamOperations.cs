using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>An event, and its place in its key's stream, from 1.</summary>
internal readonly record struct VersionedEvent(long Version, Event Event);

/// <summary>The last event that a reader has folded. After an erasure or a deleted topic, its version has another offset or none.</summary>
internal readonly record struct KnownEvent(long Version, long Offset);

/// <summary>An application's state after a version of a stream.</summary>
/// <param name="Name">Tells apart the states that are folded from one stream.</param>
/// <param name="Version">The last event that it includes.</param>
/// <param name="Tag">Names the code that made it. A reader with another tag does not get it.</param>
/// <param name="Data">JSON.</param>
internal sealed record StreamSnapshot(string Name, long Version, string Tag, ReadOnlyMemory<byte> Data);

/// <summary>An operation on the stream of one key.</summary>
internal abstract record StreamOperation(string Topic, string Key) : RuleOperation
{
    public static Rejection? Check(RuleContext context, string topic, string key) =>
        Names.Check("topic", topic)
        ?? (key.Length == 0 ? new Rejection(RejectionReason.Invalid, "the key is empty: only events with a key form streams") : null)
        ?? context.Get<EventStore>().TopicOf(topic).Keys.Check();

    protected Topic TopicIn(RuleContext context) => context.Get<EventStore>().TopicOf(Topic);
}

/// <summary>Erases a key's events. Each node then removes their bytes from its files.</summary>
internal sealed record EraseStream(string Topic, string Key) : StreamOperation(Topic, Key)
{
    public override Rejection? Check(RuleContext context) => Check(context, Topic, Key)
        ?? (TopicIn(context).Exists ? null : new(RejectionReason.NotFound, $"there is no topic '{Topic}'"));

    public override OperationResult Apply(RuleContext context)
    {
        var count = TopicIn(context).Keys.Erase(Key) + TopicIn(context).Delayed.Erase(Key);
        ErasureLog.Note(context, Topic, Key);
        if (count > 0)
        {
            Erasures.Note(context, Topic);
            ErasureFeed.Add(context, TopicIn(context), Key);
            context.NotifyOnce(new StreamsErased(Topic));
        }

        return new StreamChanged(count);
    }
}

/// <param name="Topic">The topic.</param>
/// <param name="Key">The key.</param>
/// <param name="Offset">Of the snapshot's last event. It differs if the key was erased since, and has new events.</param>
/// <param name="Snapshot">Replaces the one with its name.</param>
internal sealed record SaveStreamSnapshot(string Topic, string Key, long Offset, StreamSnapshot Snapshot) : StreamOperation(Topic, Key)
{
    private const int MaxNameLength = 1000;

    public override Rejection? Check(RuleContext context) => Check(context, Topic, Key)
        ?? TopicChangeRules.Range("the length of the snapshot's name", Snapshot.Name.Length, 1, MaxNameLength)
        ?? (Offset > 0 && TopicIn(context).Keys.OffsetOf(Key, Snapshot.Version) == Offset
            ? null
            : new(RejectionReason.Conflict, $"the key has no version {Snapshot.Version} at offset {Offset} of topic '{Topic}'"));

    public override OperationResult Apply(RuleContext context)
    {
        TopicIn(context).Keys.Save(Key, Snapshot);
        return new StreamChanged(0);
    }
}

internal sealed record StreamChanged(long ErasedEvents) : LocalResult;

/// <summary>Reads a page of one key's events. The first event comes whatever its size.</summary>
internal sealed record StreamQuery(string Topic, string Key, int MaxEvents, long MaxBytes) : RuleQuery
{
    /// <summary>So many recent events are read on the applying thread, as a live reader of the key needs them.</summary>
    private const int MaxReadAtOnce = 32;

    /// <summary>The first version to read; null: the first, or backwards the last.</summary>
    public long? FromVersion { get; init; }

    /// <summary>Begins at this offset of the topic instead.</summary>
    public long? FromOffset { get; init; }

    public bool IsBackwards { get; init; }

    /// <summary>If this snapshot exists, the page has it and begins after it.</summary>
    public (string Name, string Tag)? Snapshot { get; init; }

    /// <summary>If the stream still has this event, the page begins after it, unless the snapshot saves many more events.</summary>
    public KnownEvent? Known { get; init; }

    /// <summary>The request IDs to look up at the page's version.</summary>
    public IReadOnlyList<string> Requests { get; init; } = [];

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        if (StreamOperation.Check(context, Topic, Key) is { } rejection)
        {
            return (null, rejection);
        }

        var topic = context.Get<EventStore>().TopicOf(Topic);
        var page = WithRequests(BeginPage(context.Store, topic.Log, topic.Keys), context.Store);
        var version = page.Version;
        var from = (page.BeginsAfter + 1) ?? (FromOffset is { } offset ? topic.Keys.FirstVersionFrom(Key, offset) : FromVersion);
        var (lowest, highest) = IsBackwards ? (1, Math.Min(from ?? version, version)) : (from ?? 1, version);
        var keys = topic.Keys;
        if (lowest > highest || (highest - lowest < MaxReadAtOnce && topic.Log.IsRecent(keys.OffsetOf(Key, lowest))))
        {
            return (Fill(page, keys.Read(context.Store, topic.Log, Key, lowest, highest, IsBackwards)), null);
        }

        var log = topic.Log.Freeze();
        return (new DeferredResult(context.Store, rows => (Fill(page, keys.Read(rows, log, Key, lowest, highest, IsBackwards)), null))
        {
            IsBrief = true,
        }, null);
    }

    /// <summary>The first page forwards. Any thread may read frozen rows and logs.</summary>
    public StreamPage ReadFirstPage(IStoreReader rows, EventLog log, KeyIndex keys)
    {
        var page = BeginPage(rows, log, keys);
        return Fill(page, keys.Read(rows, log, Key, (page.BeginsAfter ?? 0) + 1, page.Version, isBackwards: false));
    }

    private StreamPage BeginPage(IStoreReader rows, EventLog log, KeyIndex keys)
    {
        var version = keys.VersionIn(rows, Key);
        long? known = Known is { Offset: > 0 } last && keys.OffsetIn(rows, Key, last.Version) == last.Offset ? last.Version : null;
        var snapshot = version - known <= MaxReadAtOnce ? null : SnapshotIn(rows, keys);
        return known is null || snapshot?.Version - known > MaxReadAtOnce
            ? new(version, [], null, snapshot, log.First, log.Last)
            : new(version, [], null, null, log.First, log.Last) { KnownVersion = known };
    }

    private StreamPage WithRequests(StreamPage page, IStoreReader rows) => Requests.Count == 0 ? page : page with
    {
        KnownRequests = [.. Requests.Where(request => StreamRequests.Contains(rows, Topic, Key, request))],
        RequestsMissingThrough = StreamRequests.MissingThrough(rows, Topic, Key),
    };

    private StreamSnapshot? SnapshotIn(IStoreReader rows, KeyIndex keys) =>
        Snapshot is var (name, tag) && keys.FindSnapshot(rows, Key, name) is { } found && found.Tag == tag ? found : null;

    private StreamPage Fill(StreamPage page, IEnumerable<VersionedEvent> stream)
    {
        var (events, bytes, next) = (new List<VersionedEvent>(), 0L, (long?)null);
        foreach (var each in stream)
        {
            bytes += EventChunk.SizeOf(each.Event);
            if (events.Count == MaxEvents || (bytes > MaxBytes && events.Count > 0))
            {
                next = each.Version;
                break;
            }

            events.Add(each);
        }

        return page with { Events = events, NextVersion = next };
    }
}

/// <param name="Version">The key's version.</param>
/// <param name="Events">The page.</param>
/// <param name="NextVersion">Where the next page begins; null if this is the last.</param>
/// <param name="Snapshot">The snapshot before the page, if one was asked for and exists.</param>
/// <param name="FirstOffset">The topic's first offset.</param>
/// <param name="LastOffset">The topic's last offset.</param>
internal sealed record StreamPage(
    long Version, IReadOnlyList<VersionedEvent> Events, long? NextVersion, StreamSnapshot? Snapshot, long FirstOffset, long LastOffset)
    : QueryResult
{
    /// <summary>The version of the reader's known event, if the page begins after that.</summary>
    public long? KnownVersion { get; init; }

    /// <summary>Those of the query's request IDs that the index has.</summary>
    public IReadOnlyList<string> KnownRequests { get; init; } = [];

    /// <summary>The events through this version may have further ones.</summary>
    public long RequestsMissingThrough { get; init; }

    public long? BeginsAfter => KnownVersion ?? Snapshot?.Version;
}
