using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

internal readonly record struct WorkKey(string Id, string ExecutionId, int TaskId)
{
    /// <summary>An instance or an entity has at most one turn at a time.</summary>
    public static WorkKey TurnOf(string id) => new(id, "", WorkflowEvent.NoTask);

    public static WorkKey Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new StoreKeyReader(bytes);
        return new(reader.Text(), reader.Text(), (int)reader.Number());
    }

    public StoreKey Encode() => WorkflowTables.KeyOf(Id).Text(ExecutionId).Number(TaskId);
}

/// <summary>The numbers are stored.</summary>
internal enum WorkState : byte
{
    /// <summary>Only within an operation: its end leases or queues the item.</summary>
    Ready,
    Queued,
    Leased,
    Delayed,
    Parked,
    AwaitingChild,

    /// <summary>A step that has its result, although an attempt may still run. Its compensations must come after that attempt.</summary>
    GivenUp,

    /// <summary>A wait for a state without a deadline, or after it. Before its deadline, a wait is delayed.</summary>
    AwaitingStream,
}

/// <summary>Why an item's last attempt gave no result, or why it has had none. The numbers are stored.</summary>
internal enum WorkCause : byte
{
    None,
    ChangedCode,
    Lost,
    TimedOut,
    Abandoned,

    /// <summary>Its worker or that worker's node has stopped in order.</summary>
    Interrupted,

    /// <summary>A compensation, or the turn of a canceled instance, waits for a step that still runs.</summary>
    AwaitsStep,

    /// <summary>The item has nothing to run. It stays parked until an operator has done a canceled instance's cleanup by hand.</summary>
    FailedCleanup,
}

/// <summary>Where an item's version comes from, which decides the workers that have it. The numbers are stored.</summary>
internal enum VersionRule : byte
{
    /// <summary>No version, or that of an instance from release 0.6. It goes on with workers that declare no version.</summary>
    Lenient,

    /// <summary>The start or the action has named it.</summary>
    Named,

    /// <summary>The action has named none, as in the JavaScript SDK. It suits workers with the instance's version, or with none.</summary>
    Inherited,

    /// <summary>The first turn of an instance that gets the <see cref="Rules.CurrentVersion"/>.</summary>
    Current,

    /// <summary>An activity's action has named it. A worker that has the activity without a version serves it too.</summary>
    Preferred,
}

/// <summary>A leased turn's part in <see cref="Rules.InsertedCommits"/>. The numbers are stored.</summary>
internal enum ReplayCheck : byte
{
    None,

    /// <summary>The turn only replays the history, and gets no new events.</summary>
    Running,

    /// <summary>Its worker has just replayed the history without asking for a commit.</summary>
    Passed,
}

/// <summary>The stream whose state a step waits for.</summary>
internal sealed record AwaitedStream(string Topic, string Key)
{
    /// <summary>The last round of <see cref="Events.Streams.StreamWatches"/> in which the wait has watched it; 0 for none.</summary>
    public long Round { get; init; }

    /// <summary>
    /// The random number under which workers may hold the wait's condition. 0 for a wait that has begun without one, and tests only the
    /// state that each look finds.
    /// </summary>
    public long Ticket { get; init; }

    /// <summary>With a ticket: the states up to this version have been tested, or came before the wait.</summary>
    public long Seen { get; init; }
}

/// <summary>Something that an instance or an entity waits for.</summary>
/// <param name="Key">Identifies the item.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Name">The name that workers filter by, a child's ID, or the workflow of a wait that has a ticket.</param>
/// <param name="Version">Empty for none.</param>
internal sealed record WorkItem(WorkKey Key, WorkKind Kind, string Name = "", string Version = "")
{
    public WorkState State { get; init; }

    /// <summary>The place in the queue, the number of the lease, or the due time.</summary>
    public long Number { get; init; }

    public long Worker { get; init; }

    /// <summary>When the item entered its state. For a leased turn, that is the current time of the workflow's code.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>The messages that a leased turn has taken: how many, and from which mailbox.</summary>
    public int Messages { get; init; }

    public byte Lane { get; init; }

    /// <summary>The size of the parts of the response that have arrived.</summary>
    public long PartBytes { get; init; }

    /// <summary>How often a worker has died or timed out with the item.</summary>
    public long Losses { get; init; }

    /// <summary>How often a worker has given the item back.</summary>
    public long Abandons { get; init; }

    /// <summary>Whether this is its last attempt. A worker holds one suspect at a time.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>Why it is parked.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Its last attempt was lost together with other items, so it gets one more on a worker that holds nothing else.</summary>
    public bool RunsAlone { get; init; }

    /// <summary>The task hub of its instance, or of its entity's next messages; empty for none.</summary>
    public string Hub { get; init; } = "";

    public VersionRule VersionRule { get; init; }

    public WorkCause Cause { get; init; }

    /// <summary>Describes the <see cref="Cause"/>.</summary>
    public string LastError { get; init; } = "";

    /// <summary>When a worker first could not replay this turn; 0 if none has failed to.</summary>
    public long BlockedSinceUnixMs { get; init; }

    /// <summary>How many responses to a blocked turn were dropped.</summary>
    public long Drops { get; init; }

    /// <summary>The connected workers that have sent them.</summary>
    public IReadOnlyList<long> DroppedFrom { get; init; } = [];

    /// <summary>An activity's earlier attempts that have not reported. The first result counts, whichever attempt it comes from.</summary>
    public IReadOnlyList<WorkToken> LateAttempts { get; init; } = [];

    /// <summary>The time for one attempt of an activity; 0 for the setting of its worker's node.</summary>
    public long TimeoutMs { get; init; }

    /// <summary>The longest time between two heartbeats; 0 if the activity need not send any.</summary>
    public long HeartbeatTimeoutMs { get; init; }

    /// <summary>The current attempt's last heartbeat; 0 if it has sent none.</summary>
    public long HeartbeatUnixMs { get; init; }

    /// <summary>Until this time, the attempt is taken to be running although its worker's stream has ended.</summary>
    public long HeldUntilUnixMs { get; init; }

    /// <summary>The compensation scope of which the activity is a step; empty for none.</summary>
    public string Scope { get; init; } = "";

    /// <summary>The scope that the activity compensates; empty for none.</summary>
    public string Undoes { get; init; } = "";

    /// <summary>When compensations or a cancel stop waiting for this step; 0 until they begin to.</summary>
    public long UndoAtUnixMs { get; init; }

    /// <summary>Whether it is a compensation that runs again after a late step. No code awaits its result.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>The time by which <see cref="Rules.Outages"/> have extended the current attempt's timeout.</summary>
    public long OutageMs { get; init; }

    public ReplayCheck ReplayCheck { get; init; }

    public FlowClass Flow { get; init; } = FlowClass.Default;

    /// <summary>Whether <see cref="Flow"/> was worked out again while it waited. See <see cref="Backlog.Unclassified"/>.</summary>
    public bool IsReclassified { get; init; }

    /// <summary>Whether it is the turn with which an instance begins to run, so that its workflow's limit applies.</summary>
    public bool NeedsSlot { get; init; }

    /// <summary>Whether its lease has got a slot of a limit. A turn passes that on to its instance.</summary>
    public bool HoldsSlot { get; init; }

    /// <summary>For the first item of a queue without keys: the position with which it competes against keys; 0 for its own.</summary>
    public long PositionAmongKeys { get; init; }

    /// <summary>Whether the activity has a declared breaker, and its instance's last attempt behind one has failed.</summary>
    public bool IsRetry { get; init; }

    /// <summary>Whether the activity has the tag <see cref="WorkflowTags.Fallback"/>, and has never been leased.</summary>
    public bool MayFallBack { get; init; }

    /// <summary>Null unless it is a wait for a state.</summary>
    public AwaitedStream? Stream { get; init; }

    public bool IsBlocked => BlockedSinceUnixMs != 0;

    /// <summary>Whether it is blocked only by <see cref="BlockedTurns.Flag"/>. No response to it has been dropped.</summary>
    public bool IsFlagged => IsBlocked && Drops == 0;

    /// <summary>The number of the current or next attempt, from 1.</summary>
    public int Attempt => (int)Losses + 1;

    /// <summary>The token of a leased item.</summary>
    public WorkToken Token => new(Worker, Number);

    public static WorkItem? Find(IStoreReader store, ReadOnlySpan<byte> key) =>
        store.Get(WorkflowTables.Work, key) is { } row ? Decode(key, row) : null;

    public static WorkItem Decode(ReadOnlySpan<byte> key, byte[] row) => WorkItemCoding.Decode(WorkKey.Decode(key), row);
}
