using System.Collections.Immutable;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Legacy.Formats;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>All topics and all consumer groups.</summary>
internal sealed partial class EventStore
{
    /// <summary>The most data, in bytes, that is handed to a group's member at once; one event comes whatever its size.</summary>
    public const int MaxDeliveryBytes = 1 << 20;

    private readonly List<Topic> _touched = [];
    private volatile ImmutableSortedDictionary<string, Topic> _topics =
        ImmutableSortedDictionary.Create<string, Topic>(StringComparer.Ordinal);

    /// <summary>A store without topics.</summary>
    public EventStore()
        : this(new MemoryStore())
    {
    }

    internal EventStore(IStore rows) => (Rows, Archive) = (rows, new EventArchive(() => _topics.Values.Select(topic => topic.Log)));

    internal IStore Rows { get; }

    internal EventArchive Archive { get; }

    internal HeapTally Heap { get; } = new();

    /// <summary>All erasures after this index are deletions of topics; null if that is not known. It is not replicated or stored.</summary>
    internal long? OnlyDeletionsAfter { get; set; }

    internal Cleanup.ErasedRows ErasedRows { get; } = new();

    internal Streams.StreamWatches Watches => field ??= new(Rows);

    /// <summary>The keys whose streams have got events in the current entry. Null stands for the deletion of an indexed topic.</summary>
    internal List<string?> AdvancedKeys { get; } = [];

    /// <summary>The log format that the members have agreed on; 0 for none. Any thread may read it.</summary>
    internal int Format
    {
        get;
        set
        {
            field = value;
            Archive.KeepsBatches = !Earlier.RecodesBatches;
        }
    }

    internal EarlierRules Earlier => new(Format);

    /// <summary>Whether the space is paused, so that retention, compaction and delayed events wait.</summary>
    internal bool IsPaused { get; set; }

    internal IEnumerable<Topic> AllTopics => _topics.Values;

    internal ProjectionPositions Projections { get; } = new();

    /// <summary>How many topics exist; each <see cref="Topic"/> counts itself. Any thread may read it.</summary>
    internal int TopicCount { get; set; }

    /// <summary>The same for their groups.</summary>
    internal int GroupCount { get; set; }

    /// <summary>The topics whose readers should look again after the last operation.</summary>
    internal IReadOnlyList<Topic> Touched => _touched;

    /// <summary>The events that the last operation has published: no duplicates, and delayed ones only once they are due.</summary>
    internal List<Publish> Appended { get; } = [];

    /// <summary>What is wrong with an operation in the present state, or null. Every message ID that is remembered counts.</summary>
    public Rejection? Check(EventOperation operation) => Check(operation, 0);

    /// <summary>What is wrong with an operation in the present state, or null.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="nowUnixMs">The state machine's clock.</param>
    public Rejection? Check(EventOperation operation, long nowUnixMs) => operation switch
    {
        Publish publish => EventRules.Check(publish) ?? TopicOf(publish.Topic).Check(publish, nowUnixMs),
        SkippedPublish skipped => EventRules.Check(skipped.Publish),
        FetchGroup fetch when TopicOf(fetch.Topic).SpreadRejection is { } spread => spread,
        TopicChange change and not (DeleteTopic or DeleteGroup or MaintainTopic) when TopicOf(change.Topic).SpreadRejection is { } spread =>
            spread,
        FetchGroup fetch => EventRules.Check(fetch) ?? GroupOf(fetch.Topic, fetch.Group).CheckMember(fetch.Member),
        AcknowledgeGroup acknowledge => EventRules.Check(acknowledge) ?? GroupOf(acknowledge.Topic, acknowledge.Group).Check(acknowledge),
        ReportProjections => null,
        TopicChange change => TopicChangeRules.Check(OptionUpdates.Complete(change, this)) ?? CheckAgainst(TopicOf(change.Topic), change),
        _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on events"),
    };

    /// <summary>Applies a checked operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="nowUnixMs">The state machine's clock.</param>
    public EventResult Apply(EventOperation operation, long nowUnixMs)
    {
        _touched.Clear();
        Appended.Clear();
        return operation switch
        {
            Publish publish => Publish(Open(publish.Topic), publish, nowUnixMs),
            SkippedPublish => new Published(Offset.Zero, Offset.Zero),
            FetchGroup fetch => Fetch(fetch, nowUnixMs),
            AcknowledgeGroup acknowledge => Acknowledge(acknowledge, nowUnixMs),
            RepeatedPublish(var publish) => TopicOf(publish.Topic).Repeat(publish, nowUnixMs),
            ReportProjections report => Record(report, nowUnixMs),
            TopicChange change => Change(Open(change.Topic), OptionUpdates.Complete(change, this), nowUnixMs),
            _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on events"),
        };
    }

    /// <summary>Begins to write the store out as it is now.</summary>
    /// <param name="traces">Takes the events' traces.</param>
    /// <param name="files">The files that it refers to; null: it copies their events.</param>
    /// <param name="isCheckpoint">Whether the store holds the message IDs.</param>
    internal EventCursor BeginSnapshot(TraceRecords traces, IReadOnlyList<IEventFile>? files, bool isCheckpoint = false) =>
        new(traces, [.. _topics.Values], this, files, isCheckpoint);

    /// <summary>The trace of an event that is there, from a snapshot.</summary>
    /// <exception cref="FormatException">It is not there.</exception>
    internal void Restore(string topic, Offset offset, TraceContext? trace)
    {
        if (!TopicOf(topic).Log.RestoreTrace(offset.Value, trace))
        {
            throw new FormatException($"topic '{topic}' has no event {offset}, but a trace of it");
        }
    }

    /// <summary>A topic to read; an empty one that is not kept, if there is none.</summary>
    internal Topic TopicOf(string name) => Find(name) ?? DeletedTopics.Load(name, this, isKept: false);

    /// <summary>A topic in the heap. Any thread may ask.</summary>
    internal Topic? Find(string name) => _topics.GetValueOrDefault(name);

    /// <summary>A topic to change.</summary>
    internal Topic Open(string name)
    {
        if (!_topics.TryGetValue(name, out var topic))
        {
            _topics = _topics.Add(name, topic = DeletedTopics.Load(name, this, isKept: true));
        }

        return topic;
    }

    /// <summary>Takes a topic out of the heap if it is deleted, and its links are gone.</summary>
    internal void Unload(Topic topic)
    {
        if (!Earlier.KeepsDeletedTopics && !topic.Exists && topic.Groups.IsEmpty && !topic.Links.IsBehind)
        {
            DeletedTopics.Save(topic);
            _topics = _topics.Remove(topic.Name);
        }
    }

    /// <summary>Weighs the topics and groups of a state that was loaded.</summary>
    internal void Weigh()
    {
        foreach (var topic in AllTopics)
        {
            topic.Reweigh();
            topic.Groups.Values.ToList().ForEach(group => group.Reweigh());
        }
    }

    /// <summary>Events in or behind an open transaction are announced when that ends.</summary>
    internal void Announce(Topic topic, Publish appended)
    {
        if (topic.Log.FirstOpen == long.MaxValue)
        {
            Appended.Add(appended);
        }
    }

    internal void Touch(Topic topic)
    {
        if (!_touched.Contains(topic))
        {
            _touched.Add(topic);
        }
    }

    /// <summary>Removes the events that only these read models may have kept.</summary>
    internal void RetainProjected(IEnumerable<ReportProjections> reports, long nowUnixMs)
    {
        foreach (var topic in reports.SelectMany(report => report.Positions).Select(position => position.Topic).Distinct())
        {
            TopicOf(topic).Retain(nowUnixMs);
        }
    }

    private Published Publish(Topic topic, Publish publish, long nowUnixMs)
    {
        var before = topic.Log.Last;
        var published = topic.Publish(publish, nowUnixMs);
        if (topic.Log.Last > before)
        {
            Announce(topic, published.Duplicates == 0 ? publish : WithoutDuplicates(publish, published, before));
        }

        return published;
    }

    private static Publish WithoutDuplicates(Publish publish, Published published, long lastBefore)
    {
        var stored = publish.Events.Zip(published.Offsets).Where(each => each.Second > lastBefore).DistinctBy(each => each.Second);
        return publish with { Events = [.. stored.Select(each => each.First)] };
    }

    private TopicChanged Record(ReportProjections report, long nowUnixMs)
    {
        ReportProjections[] before = [.. Projections.Reports];
        Projections.Record(report);
        RetainProjected(before, nowUnixMs);
        return new TopicChanged();
    }

    private static Rejection NoTopic(string name) => new(RejectionReason.NotFound, $"there is no topic '{name}'");

    private static Rejection? CheckAgainst(Topic topic, TopicChange change)
    {
        if (change is not GroupChange { Group: var name })
        {
            return change switch
            {
                DeleteTopic when !topic.Exists && topic.Groups.IsEmpty => NoTopic(topic.Name),
                ConfigureTopic { Options.IndexByKey: true } when topic.Transactions.HasOpen =>
                    new(RejectionReason.Conflict, $"topic '{topic.Name}' cannot be indexed while a Kafka transaction writes to it"),
                ConfigureTopic { Only: { } only, Options.IndexByKey: false } when only.HasFlag(ChangedOptions.IndexByKey)
                    && topic.Options.IndexByKey =>
                    new(RejectionReason.Invalid, $"topic '{topic.Name}' keeps its index until it is deleted: its versions would be lost"),
                _ => null,
            };
        }

        return (change, topic.Groups.GetValueOrDefault(name)) switch
        {
            (ConfigureGroup configure, null) => topic.Check(configure.From),
            (ReceiveEvents { CreateAt: { } start }, null) => topic.Check(start),
            (DeclareInterest { MayCreate: true }, null) => null,
            (_, null) when topic.StatusOf(name) is not null =>
                new(RejectionReason.NotFound, $"'{name}' is a group of Kafka consumers: change it with a Kafka client"),
            (_, null) => new(RejectionReason.NotFound, $"topic '{topic.Name}' has no group '{name}'"),
            (SeekGroup seek, _) => topic.Check(seek.To),
            (ReceiveEvents receive, var group) => group.CheckMember(receive.Member),
            (SettleEvents settle, var group) => group.Check(settle),
            (DeclareInterest declare, var group) => group.Check(declare),
            (RedriveGroup redrive, var group) => group.Check(redrive),
            _ => null,
        };
    }

    private EventResult Change(Topic topic, TopicChange change, long nowUnixMs)
    {
        var result = change is GroupChange ofGroup ? ChangeGroup(topic, ofGroup, nowUnixMs) : ChangeTopic(topic, change, nowUnixMs);
        var group = topic.Groups.GetValueOrDefault((change as GroupChange)?.Group ?? "");
        group?.SkipFiltered();
        group?.Reweigh();
        topic.Retain(nowUnixMs);
        Unload(topic);
        if (change is not (ReceiveEvents or SettleEvents))
        {
            Touch(topic);
        }

        return result;
    }

    private static TopicChanged ChangeTopic(Topic topic, TopicChange change, long nowUnixMs)
    {
        var existed = topic.Exists;
        switch (change)
        {
            case ConfigureTopic configure:
                topic.Configure(configure.Options);
                break;
            case DeleteTopic:
                topic.Delete();
                break;
            case MaintainTopic:
                topic.Maintain(nowUnixMs);
                break;
        }

        return new TopicChanged { IsNew = topic.Exists && !existed };
    }

    private static EventResult ChangeGroup(Topic topic, GroupChange change, long nowUnixMs)
    {
        var isNew = !topic.Groups.TryGetValue(change.Group, out var group);
        var start = (change as ConfigureGroup)?.From ?? (change as ReceiveEvents)?.CreateAt;
        group ??= topic.CreateGroup(change.Group, topic.Log.OffsetOf(start ?? StartAt.First) - 1);
        switch (change)
        {
            case ReceiveEvents receive:
                var received = group.Receive(receive, nowUnixMs);
                return received with { Epoch = received.Events.Count > 0 ? GroupEpochs.Of(topic.Store, topic.Name, group.Name) : 0 };
            case SettleEvents settle:
                return group.Settle(settle, nowUnixMs);
            case RedriveGroup redrive:
                return group.Redrive(redrive);
            case ConfigureGroup configure:
                topic.Exists = true;
                group.Configure(configure.Options);
                break;
            case SeekGroup seek:
                group.Seek(topic.Log.OffsetOf(seek.To));
                break;
            case DeleteGroup:
                topic.RemoveGroup(change.Group);
                break;
            default:
                change.ApplyTo(group, nowUnixMs);
                break;
        }

        return new TopicChanged(group.Position) { IsNew = isNew };
    }

    /// <summary>A fetch creates its group only if there is something to hand out.</summary>
    private Fetched Fetch(FetchGroup fetch, long nowUnixMs)
    {
        var topic = TopicOf(fetch.Topic);
        if (topic.Log.First <= topic.Log.Last && !topic.Groups.ContainsKey(fetch.Group))
        {
            topic.CreateGroup(fetch.Group, topic.Log.First - 1);
        }

        return GroupOf(fetch.Topic, fetch.Group).Fetch(fetch, nowUnixMs);
    }

    private Acknowledged Acknowledge(AcknowledgeGroup acknowledge, long nowUnixMs)
    {
        var acknowledged = GroupOf(acknowledge.Topic, acknowledge.Group).Acknowledge(acknowledge.Offset);
        Find(acknowledge.Topic)?.Groups.GetValueOrDefault(acknowledge.Group)?.Reweigh();
        Find(acknowledge.Topic)?.Retain(nowUnixMs);
        return acknowledged;
    }

    /// <summary>A new group that is not kept, if there is none.</summary>
    private ConsumerGroup GroupOf(string topicName, string group)
    {
        var topic = TopicOf(topicName);
        return topic.Groups.GetValueOrDefault(group) ?? new ConsumerGroup(topic, group, topic.Log.First - 1);
    }
}
