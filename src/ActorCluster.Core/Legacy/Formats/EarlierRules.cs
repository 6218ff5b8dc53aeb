using ActorCluster.Core.Formats;
using ActorCluster.Core.Legacy.Workflows;

namespace ActorCluster.Core.Legacy.Formats;

/// <summary>
/// Decides which rules of earlier releases apply to an entry. No other rule compares formats. An old entry must leave the same rows as it
/// did in its release. All properties are false once the log has recorded the agreement on <see cref="LogFormat.Known"/>.
/// </summary>
/// <param name="agreedFormat">The format of the last agreement before the entry, or 0.</param>
internal readonly struct EarlierRules(int agreedFormat)
{
    /// <summary>A repeated message ID is not compared with its first command.</summary>
    public bool SkipsRepeatCheck => agreedFormat < LogFormat.CheckedOutcomes;

    /// <summary>The deletion of a topic writes no erasure, and no layout unless Kafka clients have used the topic.</summary>
    public bool DeletesWithoutRows => agreedFormat < LogFormat.CheckedOutcomes;

    /// <summary>Deleted topics stay in the heap and in snapshots.</summary>
    public bool KeepsDeletedTopics => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>Files have no batches as they were published, so each event is encoded anew.</summary>
    public bool RecodesBatches => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>A partition has no size, and no retention of its own.</summary>
    public bool HasJointPartitions => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>Kafka's groups and offsets are stored without times.</summary>
    public bool OmitsKafkaTimes => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>An unknown Kafka producer can continue at any sequence.</summary>
    public bool TrustsUnknownProducers => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>A space does not record that its name was used before.</summary>
    public bool OmitsTenants => agreedFormat < LogFormat.SafeDeployments;

    /// <summary>Commits are not linked with their causes and effects.</summary>
    public bool OmitsLinks => agreedFormat < LogFormat.Archives;

    /// <summary>Transfers carry all of the store's files, and backups all of its rows.</summary>
    public bool CopiesWholeStore => agreedFormat < LogFormat.Archives;

    /// <summary>An erasure does not list the events that it leaves as long as they were.</summary>
    public bool OmitsUnshortenedEvents => agreedFormat < LogFormat.Archives;

    /// <summary>Groups have no epochs, and the events of a workflow's commit get no message IDs.</summary>
    public bool DerivesNoIds => agreedFormat < LogFormat.RunningWork;

    /// <summary>An erasure takes only the dead letters that the topic's index has noted.</summary>
    public bool ErasesOnlyNotedCopies => agreedFormat < LogFormat.RunningWork;

    /// <summary>The result of a workflow's commit is always its revision and offsets.</summary>
    public bool IgnoresCommitResults => agreedFormat < LogFormat.Services;

    /// <summary>A workflow instance does not know that it has replaced another.</summary>
    public bool ForgetsReplacedInstances => agreedFormat < LogFormat.Services;

    /// <summary>A failed workflow instance is no problem for an operator.</summary>
    public bool ListsNoFailures => agreedFormat < LogFormat.Services;

    /// <summary>Instances are not indexed by name, tag or parent.</summary>
    public bool OmitsInstanceIndex => agreedFormat < LogFormat.Services;

    /// <summary>Retention also purges an instance that has a problem, an open activity or a running child.</summary>
    public bool PurgesEveryEndedInstance => agreedFormat < LogFormat.Services;

    /// <summary>A topic does not list its erasures in their order.</summary>
    public bool OmitsErasureFeed => agreedFormat < LogFormat.Services;

    /// <summary>The state does not record its last purge of a workflow instance.</summary>
    public bool OmitsLastPurge => agreedFormat < LogFormat.Services;

    /// <summary>A workflow's history does not name the condition of a commit's conflict.</summary>
    public bool OmitsFailedConditions => agreedFormat < LogFormat.DeclaredOutcomes;

    /// <summary>Neither a result that a cancel keeps from being recorded, nor a failed child of a completed parent, is a problem.</summary>
    public bool OverlooksLostWork => agreedFormat < LogFormat.DeclaredOutcomes;

    /// <summary>A workflow's wait for a state is an activity like any other.</summary>
    public bool KnowsNoStateWaits => agreedFormat < LogFormat.DeclaredOutcomes;

    /// <summary>An instance that continues as new keeps its version, whatever its defaults.</summary>
    public bool ContinuesInOwnVersion => agreedFormat < LogFormat.DeclaredOutcomes;

    /// <summary>A circuit's probe always takes the oldest untried call.</summary>
    public bool ProbesOldestUntriedCall => agreedFormat < LogFormat.DeclaredOutcomes;

    /// <summary>A child workflow replaces any ended instance that has its ID.</summary>
    public bool ReplacesForeignChildren => agreedFormat < LogFormat.SafeRules;

    /// <summary>The result of an activity that an operator has skipped looks like a worker's.</summary>
    public bool OmitsSkipMarks => agreedFormat < LogFormat.SafeRules;

    /// <summary>Two executions of one workflow instance can have turns with the same time.</summary>
    public bool RepeatsTurnTimes => agreedFormat < LogFormat.SafeRules;

    /// <summary>Beside a fan-out, the turn after a workflow's newest step waits too.</summary>
    public bool PausesAfterEveryResult => agreedFormat < LogFormat.SafeRules;

    /// <summary>A long workflow's turn goes to the least busy worker, like any other.</summary>
    public bool SpreadsLongInstances => agreedFormat < LogFormat.SafeRules;

    /// <summary>The request IDs of a stream are not indexed, and a forgetting keeps only those of its last 1,000 events.</summary>
    public bool OmitsRequestIndex => agreedFormat < LogFormat.SafeRules;

    /// <summary>A wait for a state keeps no version and shares no look, and a look counts although its stream was erased since.</summary>
    public bool TestsOnlyCurrentStates => agreedFormat < LogFormat.SafeRules;

    /// <summary>A topic's first event wakes a wait for a state only if its writer has expected a version.</summary>
    public bool MissesFirstEvents => agreedFormat < LogFormat.SafeRules;

    /// <summary>The rules keep no trace of a signal that an instance's end or an entity's exception drops.</summary>
    public bool OverlooksDroppedSignals => agreedFormat < LogFormat.SafeRules;

    /// <summary>A change of a schedule's times drops the occurrences that are due.</summary>
    public bool DropsWaitingRuns => agreedFormat < LogFormat.SafeRules;

    /// <summary>Workflows follow <see cref="Format8Workflows"/>, or still earlier rules.</summary>
    public bool HasFormat8Workflows => agreedFormat < LogFormat.RunningWork;

    /// <summary>Workflows follow <see cref="Format7Workflows"/>, or still earlier rules.</summary>
    public bool HasFormat7Workflows => agreedFormat < LogFormat.Archives;

    /// <summary>Workflows follow <see cref="Format6Workflows"/>.</summary>
    public bool HasFormat6Workflows => agreedFormat < LogFormat.SafeDeployments;
}
