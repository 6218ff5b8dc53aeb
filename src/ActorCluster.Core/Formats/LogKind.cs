namespace ActorCluster.Core.Formats;

/// <summary>
/// The table of the kinds of operations in the log. A kind's number is its field number in machine.proto's Operation. Kinds from 1500 on
/// have no name there, so that only nodes can write them. A kind whose name begins with "Format" is replayed, but no longer written.
/// </summary>
internal static class LogKind
{
    // Formats 1 and 2
    public const int Put = 1;
    public const int DeleteRange = 2;
    public const int Txn = 3;
    public const int Compact = 4;
    public const int Leases = 5;
    public const int Alarm = 6;
    public const int Publish = 10;
    public const int Fetch = 11;
    public const int Acknowledge = 12;
    public const int TopicChange = 13;
    public const int StartSaga = 20;
    public const int AdvanceSaga = 21;
    public const int SignalSaga = 22;
    public const int DeleteSaga = 23;
    public const int Auth = 40;
    public const int Actors = 80;

    // Formats 3 to 5
    public const int LongTxn = 1500; // a transaction that was admitted with more than 128 operations
    public const int Format4Receive = 1501;
    public const int Receive = 1502; // limits its search in bytes, and stands in for silent members

    // Format 6
    public const int AgreeOnCheckedOutcomes = 1510;
    public const int RequireKeys = 1511;
    public const int QualifiedChange = 1512; // a partial update, a refusal that names its deliveries, or an ascending receive
    public const int Projections = 1513;
    public const int ExtendedPublish = 1514; // with expected versions, a delay, or events that are binary or expire
    public const int PauseGroup = 1515;
    public const int Stream = 1516;
    public const int StartSagaWithBaseline = 1520;
    public const int OvertakenSagaStep = 1521;
    public const int AdvanceLeaseClock = 1530;
    public const int ResetTime = 1531;
    public const int Schedule = 1550;
    public const int Subscription = 1551;
    public const int Format6Workflow = 1560;
    public const int Format6KafkaProduce = 1570;
    public const int KafkaChange = 1571;
    public const int SpacePlan = 1580;
    public const int Forward = 1581;

    // Format 7
    public const int AgreeOnSafeDeployments = 1700;
    public const int Workflow = 1710;
    public const int RequireDelivery = 1720;
    public const int DeclareInterest = 1721;
    public const int RequireStreamVersion = 1730;
    public const int FrugalReceive = 1740; // for a full heap: hands out unsettled events, and opens more only if there are few
    public const int KafkaProduce = 1750;
    public const int KafkaCleanup = 1751;
    public const int CleanupOptions = 1752; // a qualified change of a topic that names options of compaction
    public const int KafkaOffsets = 1770;
    public const int KafkaTransaction = 1771;
    public const int RefoundSpace = 1790;

    // Format 8
    public const int AgreeOnArchives = 1800;
    public const int AcceptLoss = 1830;
    public const int OpenHistory = 1840;
    public const int SetPause = 1850;
    public const int CopyPause = 1851;
    public const int CancelDelayed = 1860;
    public const int RaiseInCommit = 1861; // earlier releases would raise the event again when the commit is repeated
    public const int WorkflowControl = 1880; // a change of a limit, a restart in the current version, or a start with a signal
    public const int AuditChanges = 1910;
    public const int StoreAudit = 1911;
    public const int ExpireAudit = 1912;
    public const int KafkaSettings = 1930; // shapes a topic, and keeps its settings as they were given
    public const int AbortTransaction = 1931;
    public const int ReserveTopic = 1932;
    public const int SetRateLimit = 1960;

    // Format 9
    public const int AgreeOnRunningWork = 1970;
    public const int WorkerLimits = 1971; // a worker with its declared limits, or the expiry of declarations and slots
    public const int ReceiveNext = 1980;
    public const int DeclareIgnoredTypes = 1981; // an interest that also names the types that its member only acknowledges
    public const int ImportEvents = 1990;

    // Format 10
    public const int AgreeOnServices = 2000;
    public const int Service = 2001;
    public const int WorkerDefaults = 2002; // the registration of a worker whose new instances get a release's defaults
    public const int CancelInCommit = 2010; // passes over a missing instance, and is skipped when the commit is repeated
    public const int DismissFailure = 2011;
    public const int WorkerBreakers = 2020; // a worker with its declared breakers, or its node's decision on one of them
    public const int Forget = 2040;

    // Format 11
    public const int AgreeOnDeclaredOutcomes = 2100;
    public const int ReportStall = 2120;
    public const int StateWaits = 2130; // a worker's response that has looked at the state of a stream
    public const int StartAnew = 2131; // replaces an instance only if that has ended without a problem
    public const int KeepCanceled = 2132; // a service's period that also covers its canceled instances
    public const int RecordContract = 2150;
    public const int RequireStreamEnd = 2160; // a stream's condition that also names the offset of its last event
    public const int ShortDecisions = 2161; // a worker's response with such a condition, or with the turn after its commit

    // Format 12
    public const int AgreeOnSafeRules = 2200;
    public const int Commit = 2230; // the message of commits.proto, which stands for all its parts
    public const int TurnWithCommit = 2231; // a worker's response with such a message
    public const int IndexRequests = 2240; // the request IDs of events from before this format
    public const int RaiseRevision = 2250;
    public const int DismissMissed = 2251;
    public const int LogOut = 2260;
    public const int ClaimWrites = 2270; // the owner of a topic or a schedule
    public const int FirstTurn = 2300; // follows the commit that starts its workflow

    // Format 13
    public const int AgreeOnThreeCopies = 2400;
}
