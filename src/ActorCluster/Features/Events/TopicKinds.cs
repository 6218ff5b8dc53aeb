using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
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
            Cost = fetch => new() { Group = (fetch.Topic, fetch.Group) },
        },
        new OperationKind<Proto.AcknowledgeGroup, AcknowledgeGroup>(Field.AcknowledgeFieldNumber, EventsTranslation.ToCore)
        {
            Permission = (caller, acknowledge) => CheckGroupAsync(caller, acknowledge.Topic, acknowledge.Group),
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
        new HandCodedKind<ReportProjections>(LogFormat.ProjectionsKind, EventKinds.ReadProjections) { Format = LogFormat.CheckedOutcomes },
        new HandCodedKind<Publish>(LogFormat.ExtendedPublishKind, block => PublishCoding.Decode(block))
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = CostOf,
        },
        new HandCodedKind<PauseGroup>(LogFormat.PauseKind, ChangeCoding.DecodePause) { Format = LogFormat.CheckedOutcomes },
        new HandCodedKind<StreamOperation>(LogFormat.StreamKind, ChangeCoding.DecodeStream)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = operation => new() { NeedsHeap = operation is SaveStreamSnapshot },
        },
        new HandCodedKind<RequireStreamVersion>(StreamConditionKind, RequireStreamVersion.Decode) { Format = LogFormat.SafeDeployments },
        new HandCodedKind<RequireDelivery>(ConsumerKinds.RequireDelivery, ChangeCoding.DecodeDelivery)
        {
            Format = LogFormat.SafeDeployments,
        },
        new HandCodedKind<DeclareInterest>(ConsumerKinds.DeclareInterest, ChangeCoding.DecodeInterest)
        {
            Format = LogFormat.SafeDeployments,
            Cost = declare => new() { NeedsHeap = true, Group = declare.MayCreate ? (declare.Topic, declare.Group) : null },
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

    private static OperationCost CostOf(Publish publish) => new() { NeedsHeap = true, Topic = publish.Topic };

    private static OperationCost CostOf(TopicChange change) => change switch
    {
        ConfigureTopic => new() { Topic = change.Topic },
        ConfigureGroup configure => new() { Topic = change.Topic, Group = (change.Topic, configure.Group) },
        ReceiveEvents { CreateAt: not null } receive => new() { Group = (change.Topic, receive.Group) },
        _ => default,
    };
}
