using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using static ActorCluster.Modules.Declaring.OperationCost;
using static ActorCluster.Modules.NamedPermissions;
using Field = ActorCluster.Machine.Wire.Operation;
using Proto = ActorCluster.Events.Wire;

namespace ActorCluster.Modules;

/// <summary>Topics and consumer groups.</summary>
internal sealed class TopicKinds : IOperationSet
{
    public const int StreamConditionKind = 1730;

    public IEnumerable<OperationKind> Kinds =>
    [
        new OperationKind<Proto.Publish, Publish>(Field.PublishFieldNumber, EventsTranslation.ToCore)
        {
            FastDecoder = EventsTranslation.DecodePublish,
            Permission = (caller, publish) => CheckWriteAsync(caller, Named($"+topics/{publish.Topic}")),
            Cost = CostOf,
            RevisedIn = LogFormat.CheckedOutcomes,
            Revised = (publish, isAlone) => !isAlone || publish.ExpectedLast is not null,
        },
        new OperationKind<Proto.FetchGroup, FetchGroup>(Field.FetchFieldNumber, EventsTranslation.ToCore)
        {
            Permission = (caller, fetch) => CheckGroupAsync(caller, fetch.Topic, fetch.Group),
            Cost = fetch => ContinuesWork with { Group = (fetch.Topic, fetch.Group) },
        },
        new OperationKind<Proto.AcknowledgeGroup, AcknowledgeGroup>(Field.AcknowledgeFieldNumber, EventsTranslation.ToCore)
        {
            Permission = (caller, acknowledge) => CheckGroupAsync(caller, acknowledge.Topic, acknowledge.Group),
            Cost = _ => FreesSpace,
        },
        new OperationKind<Proto.TopicChange, TopicChange>(Field.TopicChangeFieldNumber, TopicChangeTranslation.ToCore)
        {
            Cost = CostOf,
            RevisedIn = LogFormat.CheckedOutcomes,
            Revised = (change, _) => change is RedriveGroup or ConfigureTopic { Options.RemoveConsumed: true },
        },
        new OperationKind<Proto.TopicChange, ReceiveEvents>(LogFormat.ShortScanKind, ShortScan)
        {
            Format = LogFormat.ShortScans,
            Cost = CostOf,
        },
        new OperationKind<Proto.TopicChange, ReceiveEvents>(LogFormat.RevisedReceiveKind, wire => ShortScan(wire) with { StandsIn = true })
        {
            Format = LogFormat.RevisedReceives,
            Cost = CostOf,
        },
        new HandCodedKind<TopicChange>(LogFormat.QualifiedChangeKind, TopicChangeTranslation.ReadQualified)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
        new HandCodedKind<ReportProjections>(LogFormat.ProjectionsKind, EventKinds.ReadProjections)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = _ => StoresNothing,
        },
        new HandCodedKind<Publish>(LogFormat.ExtendedPublishKind, block => PublishCoding.Decode(block))
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
        new HandCodedKind<PauseGroup>(PauseGroup.Kind, PauseGroup.Decode) { Format = LogFormat.CheckedOutcomes, Cost = CostOf },
        new HandCodedKind<StreamOperation>(LogFormat.StreamKind, ChangeCoding.DecodeStream)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
        new HandCodedKind<RequireStreamVersion>(StreamConditionKind, RequireStreamVersion.Decode)
        {
            Format = LogFormat.SafeDeployments,
            Cost = _ => StoresNothing,
        },
        new HandCodedKind<RequireDelivery>(ConsumerKinds.RequireDelivery, ChangeCoding.DecodeDelivery)
        {
            Format = LogFormat.SafeDeployments,
            Cost = _ => StoresNothing,
        },
        new HandCodedKind<DeclareInterest>(ConsumerKinds.DeclareInterest, ChangeCoding.DecodeInterest)
        {
            Format = LogFormat.SafeDeployments,
            Cost = CostOf,
        },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        Published published => new() { Published = EventsTranslation.ToWire(published) },
        TopicChanged changed => new() { TopicChanged = TopicChangeTranslation.ToWire(changed) },
        Received received => new() { Received = TopicChangeTranslation.ToWire(received) },
        Fetched fetched => new() { Fetched = EventsTranslation.ToWire(fetched) },
        Acknowledged acknowledged => new() { Acknowledged = EventsTranslation.ToWire(acknowledged) },
        _ => null,
    };

    private static ReceiveEvents ShortScan(Proto.TopicChange wire) => TopicChangeTranslation.ToCore(wire) is ReceiveEvents receive
        ? receive with { IsScanShort = true }
        : throw new FormatException($"a change of kind {wire.KindCase} is not a receive");

    private static OperationCost CostOf(Publish publish) => BulkData with { Topic = publish.Topic };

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
            Heap = new(HeapKind.GroupMembers, EventWeights.Of(declare.Filter, declare.HandledTypes)),
        },
        ReceiveEvents receive => ContinuesWork with
        {
            Group = receive.CreateAt is null ? null : (change.Topic, receive.Group),
            Heap = new(HeapKind.GroupMembers, counts =>
                EventWeights.Member + (EventWeights.Unsettled * (counts.FindGroup(change.Topic, receive.Group)?.NextScan ?? 0))),
        },
        RedriveGroup redrive => redrive.Discard ? FreesSpace : Data,
        PauseGroup or SeekGroup or LeaveGroup => StoresNothing,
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
