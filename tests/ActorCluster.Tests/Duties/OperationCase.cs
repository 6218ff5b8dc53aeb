using ActorCluster.Core.Audit;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Keys;
using ActorCluster.Core.Legacy.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Tests.TestSupport;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Schedules;
using ActorCluster.Spaces;
using ActorCluster.Subscriptions;
using ActorCluster.Workflows;
using Google.Protobuf;
using static ActorCluster.Tests.Duties.Adds;
using CommitRequest = ActorCluster.Client.Wire.Commits.CommitRequest;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Duties;

/// <summary>What a user would say that a request stores. Each value is refused sooner than the one before it.</summary>
internal enum Adds
{
    Nothing,
    LargeResult,
    Data,
    BulkData,
}

/// <summary>A sample of an operation. None changes anything that another sample, or the node, depends on.</summary>
internal sealed record OperationCase(Adds Adds, WireOperation Wire)
{
    private static Machine.Wire.Operation Of(ServiceOperation operation) =>
        WireOperations.Of(ServiceCoding.KindOf(operation), ServiceCoding.Encode(operation).Span);

    private static readonly string Large = new('x', 5000);
    private static readonly WorkToken Token = new(1, 1);
    private static readonly CommitMessage EmptyCommit = new(ReadOnlyMemory<byte>.Empty);
    private static readonly MemberName Sender = new("m", null, 1);
    private static readonly TransactionSender Producer = new("none", new(1, 0), 0);
    private static readonly ForwardRule Rule = new("copy", "default", "source", SourceId: 0);

    public static IReadOnlyList<OperationCase> All { get; } =
    [
        .. OfKeys(), .. OfTopics(), .. OfKafka(), .. OfSagas(), .. OfWorkflows(), .. OfCommits(), .. OfTriggers(), .. OfUsers(),
        .. OfCluster(),
    ];

    public ReadOnlyMemory<byte> Command => CommandBytes.Of(Wire);

    private static OperationCase[] OfKeys() =>
    [
        new(Data, Json("put: {key: 'aw=='}")),
        new(Data, Json("txn: {failure: [{requestPut: {key: 'aw=='}}]}")),
        new(Data, As(LogKind.LongTxn, Json("txn: {success: [{requestPut: {key: 'aw=='}}]}").Txn)),
        new(Data, Json("leases: {grant: {id: 7, ttlSeconds: 600}}")),
        new(Nothing, Json("deleteRange: {key: 'eA=='}")),
        new(Nothing, Json("txn: {success: [{requestDeleteRange: {key: 'eA=='}}]}")),
        new(Nothing, As(LogKind.RequireKeys, new ActorCluster.Kv.Wire.TxnRequest())),
        new(Nothing, Json("compact: {revision: 1}")),
        new(Nothing, Json("alarm: {action: 'DEACTIVATE', alarm: 'NOSPACE'}")),
        new(Nothing, Json("leases: {renew: {}}")),
        new(Nothing, Json("leases: {revoke: 8}")),
        new(Nothing, Json("leases: {expire: {}}")),
        new(Nothing, TimeKinds.ToWire(new AdvanceLeaseClock(0, 0, []))),
        new(Data, Json("actors: {store: 's', items: [{id: 'a', write: 1, append: {first: 1, last: 1}}]}")),
        new(Nothing, Json("actors: {store: 's', items: [{id: 'b', deleteEventsThrough: 1}]}")),
    ];

    private static OperationCase[] OfTopics() =>
    [
        new(BulkData, Json("publish: {topic: 't', events: [{type: 'e'}]}")),
        new(BulkData, TopicService.OperationOf(new Publish("t", [new("e", "k", "1"u8.ToArray())]) { DelayMs = 3_600_000 })),
        new(BulkData, WireOperations.Of(
            LogKind.ImportEvents, new ImportEvents("imported", 1, 0, 1, [new(1, new("e", "k", "1"u8.ToArray()))]).Encode().Span)),
        new(Nothing, Json("fetch: {topic: 'none', group: 'g', member: 'm', maxEvents: 1}")),
        new(Nothing, Json("acknowledge: {topic: 'none', group: 'g', member: 'm', offset: 1}")),
        new(Nothing, Of(new ConfigureTopic("t", new()))),
        new(Nothing, Of(new ConfigureTopic("t", new()) { Only = ChangedOptions.IndexByKey })),
        new(Nothing, Of(new ConfigureTopic("t", new()) { Only = ChangedOptions.Compact })),
        new(Nothing, Of(new ConfigureGroup("t", "g", GroupOptions.Default))),
        new(Nothing, Of(new DeclareInterest("t", "g", "m", null, []))),
        new(Nothing, Of(new DeclareInterest("t", "g", "m", null, []) { IgnoredTypes = ["e"] })),
        new(Nothing, Of(ReceiveNext.Of("t", "g", "m", ticket: 1, 0))),
        new(Nothing, Of(new ReceiveEvents("t", "g", "m", 1))),
        new(Nothing, As(LogKind.Format4Receive, Of(new ReceiveEvents("t", "g", "m", 1)).TopicChange)),
        new(Nothing, As(LogKind.Receive, Of(new ReceiveEvents("t", "g", "m", 1)).TopicChange)),
        new(Nothing, As(LogKind.FrugalReceive, Of(new ReceiveEvents("t", "g", "m", 1)).TopicChange)),
        new(Nothing, Of(new SettleEvents("t", "g", "m", 1, Settlement.Acknowledge, [1]))),
        new(Nothing, As(LogKind.RequireDelivery, RetiredParts.Encode(new RequireDelivery("t", "g", "m", 1, 1, 1)))),
        new(Data, Of(new RedriveGroup("t", "g", []))),
        new(Nothing, Of(new RedriveGroup("t", "g", [], Discard: true))),
        new(Nothing, Of(new PauseGroup("t", "g", IsPaused: false))),
        new(Nothing, Of(new DismissMissed("t", "g"))),
        new(Nothing, WireOperations.Of(LogKind.AcceptLoss, new AcceptLoss("none", 1, 1).Encode().Span)),
        new(Nothing, Of(new SeekGroup("t", "g", StartAt.First))),
        new(Nothing, Of(new LeaveGroup("t", "g", "m"))),
        new(Nothing, Of(new DeleteGroup("t", "none"))),
        new(Nothing, Of(new MaintainTopic("t"))),
        new(Nothing, Of(new DeleteTopic("none"))),
        new(Nothing, EventKinds.Projections("n9", [])),
        new(Nothing, As(LogKind.RequireStreamVersion, RetiredParts.Encode(new RequireStreamVersion("t", "k", 0)))),
        new(Nothing, As(LogKind.RequireStreamEnd, RetiredParts.Encode(new RequireStreamVersion("t", "k", 0) { LastOffset = 0 }))),
        new(Nothing, As(LogKind.CancelDelayed, RetiredParts.Encode(new CancelDelayed("t", "k", "")))),
        new(Data, WireOperations.Of(LogKind.RaiseInCommit, WorkflowCoding.Encode(new RaiseWorkflowEvent("none", "e", null)).Span)),
        new(Data, Of(new SaveStreamSnapshot("t", "k", 1, new("n", 1, "tag", default)))),
        new(Data, WireOperations.Of(new IndexRequests("t", "k", 0, 1, 1, [new byte[16]]))),
        new(Nothing, Of(new EraseStream("none", "k"))),
        new(Nothing, As(LogKind.Forget, RetiredParts.Encode(new ForgetStream("none", "k", [])))),
    ];

    private static OperationCase[] OfKafka() =>
    [
        new(BulkData, WireOperations.Of(LogKind.Format6KafkaProduce, [])),
        new(BulkData, WireOperations.Of(LogKind.KafkaProduce, [])),
        new(Nothing, WireOperations.Of(LogKind.KafkaCleanup, CleanupChange.Encode(new("none", IsNew: false)).Span)),
        new(Data, Of(new ShapeTopic("records", IsNew: true, Partitions: 1))),
        new(Data, Of(new ShapeTopic("records", IsNew: false, Partitions: 2))),
        new(Nothing, Of(new ShapeTopic("records", IsNew: false, MaxAgeMs: 1000))),
        new(Data, WireOperations.Of(LogKind.KafkaSettings, SettingsChange.Encode(new("set", IsNew: true) { Given = new(true, []) }).Span)),
        new(Nothing, Of(new ReserveTopic("none"))),
        new(Nothing, WireOperations.Of(new AbortTransaction("none", "none"))),
        new(Nothing, Of(new NewProducer())),
        new(Nothing, Of(new DeleteRecords("none", 0, -1))),
        new(Nothing, Of(new JoinMember("g", "consumer", new("m", null, "c", "h", 6000, 6000, []), MayBeNew: false))),
        new(Nothing, Of(new HearMember("g", Sender))),
        new(Nothing, Of(new CommitOffsets("g", Sender, 0, [new("records", 0, 1, "")]))),
        new(Data, Of(new CommitOffsets("g", Sender, 0, [new("records", 0, 1, Large)]))),
        new(Nothing, Of(new CommitWithEpochs("g", Sender, 0, [new("records", 0, 1, "", 2)]))),
        new(Nothing, Of(new DeleteOffsets("g", [new("records", 0)]))),
        new(Nothing, Of(new ExpireGroup("g", 0))),
        new(Nothing, Of(new InitTransactions("idle", 1000, ProducerEpoch.None))),
        new(Nothing, Of(new ExtendTransaction(Producer, [new("records", 0)], ["g"]))),
        new(Nothing, Of(new StageOffsets(Producer, "g", Sender, [new("records", 0, 1, "")]))),
        new(Data, Of(new StageOffsets(Producer, "g", Sender, [new("records", 0, 1, Large)]))),
        new(Nothing, Of(new EndTransaction(Producer, Commits: true))),
        new(Nothing, Of(new ExpireTransaction("none"))),
        new(Nothing, Of(new RemoveMembers("g", [Sender]))),
        new(Nothing, Of(new DeleteKafkaGroup("g"))),
    ];

    private static OperationCase[] OfSagas() =>
    [
        new(Data, Json("startSaga: {id: 'not a name!', definition: 'd'}")),
        new(Data, SagaCommands.OperationOf(new StartSaga("not a name!", "d", default, default, []) { Baseline = new byte[1] })),
        new(Nothing, Advance(new StepOutcome.Failed("why"))),
        new(Data, Advance(new StepOutcome.Failed(Large))),
        new(Nothing, As(LogKind.OvertakenSagaStep, new ActorCluster.Sagas.Wire.AdvanceSaga { Id = "none" })),
        new(Nothing, Json("signalSaga: {id: 'none', name: 'go'}")),
        new(LargeResult, new() { SignalSaga = new() { Id = "none", Name = "go", Data = ByteString.CopyFromUtf8(Large) } }),
        new(Nothing, SagaCommands.Delete("none")),
    ];

    private static OperationCase[] OfWorkflows() =>
    [
        new(Data, Of(new StartWorkflow("w", "name", null))),
        new(Data, Of(new StartAnew(new("anew", "name", null)))),
        new(Nothing, Of(new RecordFirstTurn("first", Worker: 1, AtUnixMs: 1, Version: "", Defaults: 0, Response: []))),
        new(Data, Of(new RaiseWorkflowEvent("none", "e", null))),
        new(Data, Of(new SignalEntity("@counter@c", "add", null))),
        new(Data, Of(new StartOrSignal("e", null, new("both", "name", null)))),
        new(Nothing, Of(new ChangeLimit(WorkKind.Activity, "name", LimitChange.Pause, LimitSettings.None))),
        new(Nothing, Of(new TerminateWorkflow("none", null))),
        new(Nothing, Of(new CancelWorkflow("none", null))),
        new(Nothing, Of(new CancelWorkflow("none", null) { IsInCommit = true })),
        new(Nothing, Of(new SuspendWorkflow("none", "why"))),
        new(Data, Of(new SuspendWorkflow("none", Large))),
        new(Nothing, Of(new ResumeWorkflow("none", null))),
        new(Nothing, Of(new RewindWorkflow("none", null))),
        new(Nothing, Of(new DismissFailure("none", null))),
        new(Nothing, Of(new PurgeWorkflow("none"))),
        new(Nothing, Of(new RetryParkedWork("none"))),
        new(Nothing, Of(new ResolveWork("none", WorkAction.Retry))),
        new(Nothing, Of(new GuardedChange("none", "e", new PurgeWorkflow("none")))),
        new(Data, Of(new GuardedChange("none", "e", new TerminateWorkflow("none", Large)))),
        new(Nothing, Of(new ConnectWorker(new(9, "n9") { Limits = Replication.Given.Settings(Replication.Given.N1).Workflows.Limits }))),
        new(Nothing, Of(new ConnectWithLimits([], new(9, "n9") { Limits = ActorCluster.Settings.WorkflowSettings.Default.Limits }))),
        new(Nothing, Of(new ConnectWorker(new(9, "n9") { Limits = ActorCluster.Settings.WorkflowSettings.Default.Limits, Defaults = 10 }))),
        new(Nothing, Of(new ConnectWithBreakers([], new([], new(9, "n9") { Limits = new(1, 1, 1, 1, 1, 1) })))),
        new(Nothing, Of(new ReportStall("none", "e", 0, "why"))),
        new(Nothing, Of(new MoveCircuit(9, "step", 0, CircuitStage.Open))),
        new(Nothing, Of(new ExpireClaims([new(Token, 0)]))),
        new(Nothing, Of(new StopWorker(9, HasStopped: false))),
        new(Nothing, Of(new DisconnectWorker(9, 0))),
        new(Nothing, Of(new ExpireWorker(9, 0))),
        new(Nothing, Of(new RenewWorkers("n9"))),
        new(Nothing, Of(new ConfirmAttempts([Token], []))),
        new(Nothing, Of(new AdvanceWorkflows(0))),
        new(Nothing, Of(new AbandonWork(Token, WorkKind.Activity, "why"))),
        new(Nothing, Of(new PostponeWork(Token, 1))),
        new(Nothing, Of(new CompleteWork(Token, WorkKind.Activity, [Result("1")]))),
        new(Nothing, Of(new CompleteWork(Token, WorkKind.Turn, [new(WorkflowEventKind.Looked)]))),
        new(Nothing, Of(new CompleteWork(Token, WorkKind.Turn, []) { TurnAfterCommit = [] })),
        new(LargeResult, Of(new CompleteWork(Token, WorkKind.Activity, [Result(Large)]))),
        new(LargeResult, Of(new StageWork(Token, WorkKind.Turn, 0, [Result(Large)]))),
    ];

    private static OperationCase[] OfCommits() =>
    [
        new(Nothing, Commit("conditions: [{key: 'eA==', exists: false}], streamConditions: [{topic: 't', key: 'none'}]")),
        new(Nothing, Commit("acknowledge: {topic: 't', group: 'g', member: 'm', offset: 1, delivery: 1}")),
        new(Nothing, Commit("delete: ['eA=='], cancelDelayed: [{topic: 't', key: 'k'}], cancelWorkflows: [{id: 'none'}]")),
        new(Nothing, Commit("forget: [{topic: 'none', key: 'k'}]")),
        new(Data, Commit("delete: ['eA=='], put: [{key: 'aw=='}]")),
        new(Data, Commit("startWorkflows: [{id: 'committed', name: 'name'}]")),
        new(Data, Commit("raiseEvents: [{id: 'none', name: 'e'}]")),
        new(BulkData, Commit("publish: [{topic: 't', events: [{type: 'e', data: 'MQ=='}]}]")),
        new(Nothing, Of(new CompleteWork(Token, WorkKind.Turn, [new(WorkflowEventKind.ActivityScheduled) { Commit = EmptyCommit }]))),
    ];

    private static OperationCase[] OfTriggers() =>
    [
        new(Data, ScheduleKinds.ToWire(new PutSchedule("s", new(new("", EveryMs: 3_600_000), new(ActionKind.Saga, "d", "{}")), ""))),
        new(Nothing, ScheduleKinds.ToWire(new PauseSchedule("none", IsPaused: true))),
        new(Nothing, ScheduleKinds.ToWire(new TriggerSchedule("none", "run"))),
        new(Nothing, ScheduleKinds.ToWire(new AdvanceSchedule("none", 1, 1))),
        new(Nothing, ScheduleKinds.ToWire(new DeleteSchedule("s"))),
        new(Data, SubscriptionKinds.ToWire(new PutSubscription(new("in", "g", SubscriptionAction.Start, "name"), IsFromFirst: true))),
        new(Data, SubscriptionKinds.ToWire(new DeliverEvents("in", "g", 1, "name", [new(1, new StartWorkflow("x", "name", null))]))),
        new(Nothing, SubscriptionKinds.ToWire(new DeliverEvents("in", "g", 1, "name", [new(1, null)]))),
        new(Nothing, SubscriptionKinds.ToWire(new DeleteSubscription("in", "g"))),
        new(Data, Of(new RegisterService(new("default", "s")))),
        new(Data, Of(new ClaimNames("s", [new(NameKind.Group, "t", "g")], []))),
        new(Data, Of(new ClaimNames("s", [new(NameKind.Topic, "", "t")], []))),
        new(Nothing, Of(new KeepWorkflows([new(NameKind.Workflow, "", "none")], 60_000))),
        new(Nothing, Of(new KeepWorkflows([new(NameKind.Workflow, "", "none")], 60_000) { CoversCanceled = true })),
        new(Data, Of(new RecordContract(new("s", Version: 1, "history", "user")))),
        new(Nothing, Of(new ReleaseNames("s"))),
        new(Nothing, Of(new RetireService(new("default", "s")))),
        new(Data, SpaceKinds.ToWire(new PutForward(Rule))),
        new(Nothing, SpaceKinds.ToWire(new AdvanceForward(Rule, 9))),
        new(Nothing, SpaceKinds.ToWire(new DeleteForward(Rule))),
    ];

    private static IEnumerable<OperationCase> OfUsers() =>
    [
        .. "ADD_USER ADD_ROLE GRANT_ROLE GRANT_PERMISSION".Split().Select(kind => new OperationCase(Data, Auth(kind))),
        .. "ENABLE DISABLE CHANGE_PASSWORD REVOKE_PERMISSION REVOKE_ROLE DELETE_ROLE DELETE_USER".Split()
            .Select(kind => new OperationCase(Nothing, Auth(kind))),
        new(Nothing, WireOperations.Of(new Core.Auth.AuthOperation.LogOut("u", Token: 1))),
    ];

    private static OperationCase[] OfCluster() =>
    [
        new(Data, SpaceKinds.ToWire(new CreateSpace("not a name!", 1, 0, 9))),
        new(Data, SpaceKinds.ToWire(new RefoundSpace(new("not a name!", 3, 0, 9), new(new("n1"), 1), Id: 0, Group: 0))),
        new(Data, SpaceKinds.ToWire(new SpreadTopic("spread", 1, ["none"]))),
        new(Nothing, SpaceKinds.ToWire(new SetSpaceQuota("none", 1))),
        new(Nothing, WireOperations.Of(new SetRateLimit("none", 1, 2))),
        new(Nothing, SpaceKinds.ToWire(new PlaceSpace("none", 1, new(1, 1, 1, SpaceStage.Moving, [new(new("n1"), 1)], [], new("n1"))))),
        new(Nothing, SpaceKinds.ToWire(new SetDraining("n9", IsDraining: false))),
        new(Nothing, SpaceKinds.ToWire(new SetPause("none", IsPaused: true))),
        new(Nothing, WireOperations.Of(LogKind.CopyPause, new CopyPause(IsPaused: false).Encode())),
        new(Nothing, WireOperations.Of(LogKind.RaiseRevision, new RaiseRevision(IsAfterLoss: false).Encode())),
        new(Nothing, SpaceKinds.ToWire(new DeleteSpace("none"))),
        new(Nothing, WireOperations.Of(new AuditChanges(MaxRecords: 9, []))),
        new(Nothing, WireOperations.Of(new StoreAudit(MaxRecords: 9, []))),
        new(Nothing, WireOperations.Of(new ExpireAudit(0))),
        new(Nothing, ActorCluster.Archive.ArchiveKinds.ToWire(new("history"))),
        new(Nothing, TimeKinds.ToWire(new ResetTime(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeMilliseconds()))),
        new(Nothing, WireOperations.Of(LogKind.Format6Workflow, WorkflowCoding.Encode(new DisconnectWorker(1, 0)).Span)),
        new(Nothing, As(LogKind.AgreeOnCheckedOutcomes, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnSafeDeployments, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnArchives, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnRunningWork, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnServices, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnDeclaredOutcomes, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnSafeRules, new ActorCluster.Events.Wire.Nothing())),
        new(Nothing, As(LogKind.AgreeOnThreeCopies, new ActorCluster.Events.Wire.Nothing())),
    ];

    /// <summary>Reads protobuf's JSON with bare names and 'texts'.</summary>
    private static T Parse<T>(string fields)
        where T : IMessage, new() => JsonParser.Default.Parse<T>(
        System.Text.RegularExpressions.Regex.Replace($"{{{fields}}}", @"(\w+):", "'$1':").Replace('\'', '"'));

    private static WireOperation Json(string fields) => Parse<WireOperation>(fields);

    private static WireOperation Commit(string fields) => As(LogKind.Commit, Parse<CommitRequest>(fields));

    private static WireOperation Auth(string kind) => Json($"auth: {{kind: '{kind}', user: 'u', role: 'r', permission: {{key: 'aw=='}}}}");

    private static WireOperation As(int kind, IMessage content) => WireOperations.Of(kind, content);

    private static WireOperation As(int kind, ReadOnlyMemory<byte> content) => WireOperations.Of(kind, content.Span);

    private static WireOperation Of(TopicChange change) => TopicChangeTranslation.OperationOf(change);

    private static WireOperation Of(StreamOperation change) =>
        WireOperations.Of(LogKind.Stream, ChangeCoding.Encode(change).Span);

    private static WireOperation Of(KafkaOperation change) => KafkaKinds.ToWire(change);

    private static WireOperation Of(WorkflowOperation change) => WorkflowCommands.ToWire(change);

    private static WireOperation Advance(StepOutcome outcome) =>
        new() { AdvanceSaga = SagasTranslation.ToWire(new AdvanceSaga("none", 0, 1, false, outcome)) };

    private static WorkflowEvent Result(string data) => new(WorkflowEventKind.ActivityCompleted) { Data = data };
}
