using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Legacy.Events;
using ActorCluster.Core.Storage;
using ActorCluster.Legacy.Events;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Operations.OperationCost;
using Proto = ActorCluster.Events.Wire;

namespace ActorCluster.Events;

/// <summary>Topics and consumer groups.</summary>
internal sealed class TopicKinds : IOperationSet
{
    /// <summary>Ends the audit target of a redrive that discards.</summary>
    public const string DiscardMark = " (discarded)";

    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.Publish, Publish>(LogKind.Publish, EventsTranslation.ToCore, CostOf)
        {
            FastDecoder = EventsTranslation.DecodePublish,
            Permission = (caller, publish) => CheckWriteAsync(caller, Named($"+topics/{publish.Topic}")),
        },
        new ProtobufKind<Proto.FetchGroup, FetchGroup>(
            LogKind.Fetch, EventsTranslation.ToCore, fetch => ContinuesWork with { Group = (fetch.Topic, fetch.Group) })
        {
            Permission = (caller, fetch) => CheckGroupAsync(caller, fetch.Topic, fetch.Group),
        },
        new ProtobufKind<Proto.AcknowledgeGroup, AcknowledgeGroup>(LogKind.Acknowledge, EventsTranslation.ToCore, _ => FreesSpace)
        {
            Permission = (caller, acknowledge) => CheckGroupAsync(caller, acknowledge.Topic, acknowledge.Group),
        },
        new ProtobufKind<Proto.TopicChange, TopicChange>(LogKind.TopicChange, TopicChangeTranslation.ToCore, CostOf)
        {
            Permission = ManagementPermissions.CheckCommandAsync,
        },
        RetiredEventKinds.Receive(ReadReceive, CostOf),
        new ProtobufKind<Proto.TopicChange, ReceiveEvents>(LogKind.Receive, ReadReceive, CostOf),
        new ProtobufKind<Proto.TopicChange, ReceiveEvents>(
            LogKind.FrugalReceive,
            wire => ReadReceive(wire) with { IsAscending = true, MaxOpen = 4 },
            receive => CostOf(receive) with { Heap = null }),
        new HandCodedKind<TopicChange>(LogKind.QualifiedChange, TopicChangeTranslation.ReadQualified, CostOf),
        new HandCodedKind<TopicChange>(LogKind.CleanupOptions, TopicChangeTranslation.ReadQualified, CostOf),
        new HandCodedKind<ReportProjections>(LogKind.Projections, EventKinds.ReadProjections, _ => StoresNothing),
        new HandCodedKind<Publish>(LogKind.ExtendedPublish, block => PublishCoding.Decode(block), CostOf),
        new HandCodedKind<AcceptLoss>(LogKind.AcceptLoss, AcceptLoss.Decode, _ => FreesSpace),
        new HandCodedKind<PauseGroup>(LogKind.PauseGroup, PauseGroup.Decode, CostOf),
        new HandCodedKind<DismissMissed>(LogKind.DismissMissed, DismissMissed.Decode, CostOf),
        new HandCodedKind<StreamOperation>(LogKind.Stream, ChangeCoding.DecodeStream, CostOf),
        new HandCodedKind<RequireStreamVersion>(LogKind.RequireStreamVersion, RequireStreamVersion.Decode, _ => StoresNothing),
        new HandCodedKind<RequireStreamVersion>(LogKind.RequireStreamEnd, RequireStreamVersion.DecodeWithOffset, _ => StoresNothing),
        new HandCodedKind<IndexRequests>(LogKind.IndexRequests, IndexRequests.Decode, _ => Data),
        new HandCodedKind<RequireDelivery>(LogKind.RequireDelivery, ChangeCoding.DecodeDelivery, _ => StoresNothing),
        new HandCodedKind<DeclareInterest>(LogKind.DeclareInterest, ChangeCoding.DecodeInterest, CostOf),
        new HandCodedKind<DeclareInterest>(LogKind.DeclareIgnoredTypes, ChangeCoding.DecodeIgnoredTypes, CostOf),
        new HandCodedKind<ReceiveEvents>(LogKind.ReceiveNext, ReceiveNext.Decode, CostOf),
        new HandCodedKind<ImportEvents>(LogKind.ImportEvents, ImportEvents.Decode, import => BulkData with { Topic = import.Topic }),
    ];

    public AuditedChange? Describe(Operation operation) => operation switch
    {
        ConfigureTopic topic => new("topic.configure", topic.Topic) { Details = EventDetails.OfOptions(topic.Options, topic.Only) },
        DeleteTopic topic => new("topic.delete", topic.Topic),
        ImportEvents import => new("topic.import", import.Topic),
        ConfigureGroup group => new("group.configure", $"{group.Topic}/{group.Group}")
        {
            Details = EventDetails.Of(group),
            HidesValue = group.Options.Webhook is not null,
        },
        DeleteGroup group => new("group.delete", $"{group.Topic}/{group.Group}"),
        SeekGroup group => new("group.seek", $"{group.Topic}/{group.Group}") { Details = EventDetails.Of(group) },
        RedriveGroup group =>
            new("group.redrive", RedriveTarget(group.Topic, group.Group, group.Discard)) { Details = EventDetails.Of(group) },
        AcceptLoss loss => new("loss.accept", $"{loss.Topic} from {loss.First} to {loss.Last}"),

        // The key often names a person, and must go with the stream.
        EraseStream stream => new("stream.erase", stream.Topic) { HidesValue = true },
        _ => null,
    };

    public static string RedriveTarget(string topic, string group, bool discards) => $"{topic}/{group}{(discards ? DiscardMark : "")}";

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        Published published => new() { Published = EventsTranslation.ToWire(published) },
        TopicChanged changed => new() { TopicChanged = TopicChangeTranslation.ToWire(changed) },
        Received received => new() { Received = TopicChangeTranslation.ToWire(received) },
        Fetched fetched => new() { Fetched = EventsTranslation.ToWire(fetched) },
        Acknowledged acknowledged => new() { Acknowledged = EventsTranslation.ToWire(acknowledged) },
        _ => null,
    };

    private static ReceiveEvents ReadReceive(Proto.TopicChange wire) => TopicChangeTranslation.ToCore(wire) is ReceiveEvents receive
        ? receive with { IsScanShort = true, StandsIn = true }
        : throw new FormatException($"a change of kind {wire.KindCase} is not a receive");

    public static OperationCost CostOf(Publish publish) => BulkData with { Topic = publish.Topic };

    /// <summary>Consumers can start and work in a full space, because that may be the way to make room.</summary>
    private static OperationCost CostOf(TopicChange change) => change switch
    {
        ConfigureTopic => SteersWork with { Topic = change.Topic },
        ConfigureGroup configure => SteersWork with
        {
            Topic = change.Topic,
            Group = (change.Topic, configure.Group),
            Heap = new(HeapKind.ConsumerGroups, counts =>
                EventWeights.Of(configure.Options) - (counts.FindGroup(change.Topic, configure.Group)?.OptionBytes ?? 0)),
        },
        DeclareInterest declare => ContinuesWork with
        {
            Group = declare.MayCreate ? (change.Topic, declare.Group) : null,
            Heap = new(HeapKind.GroupMembers, EventWeights.Of(declare.Filter, declare.HandledTypes.Concat(declare.IgnoredTypes))),
        },
        ReceiveEvents { Ticket: not 0 } => ContinuesWork with
        {
            Heap = new(HeapKind.GroupMembers, EventWeights.Member + (EventWeights.Unsettled * ReceiveNext.MaxScanned)),
        },
        ReceiveEvents receive => ContinuesWork with
        {
            Group = receive.CreateAt is null ? null : (change.Topic, receive.Group),
            Heap = new(HeapKind.GroupMembers, counts =>
                EventWeights.Member + (EventWeights.Unsettled * (counts.FindGroup(change.Topic, receive.Group)?.NextScan ?? 0))),
        },
        RedriveGroup redrive => redrive.Discard ? FreesSpace : Setup,
        PauseGroup or DismissMissed or SeekGroup or LeaveGroup => StoresNothing,
        SettleEvents or MaintainTopic or DeleteTopic or DeleteGroup => FreesSpace,
        _ => throw Undeclared(change),
    };

    private static OperationCost CostOf(StreamOperation operation) => operation switch
    {
        SaveStreamSnapshot => Data,
        EraseStream => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
