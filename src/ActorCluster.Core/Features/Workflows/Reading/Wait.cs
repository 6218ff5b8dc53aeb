namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Among waits with the same problem, an earlier kind is shown first.</summary>
internal enum WaitKind
{
    Resume,
    Turn,
    Lock,
    Entity,
    Activity,
    Retry,
    Child,
    State,
    Event,
    Timer,
    Cleanup,
    Failure,
}

/// <summary>Why a wait is unlikely to end without an operator. A later one is more serious.</summary>
internal enum WaitProblem
{
    /// <summary>Several attempts in a row have failed or given no result, or a commit was refused for a cause that lasts.</summary>
    Retrying,

    /// <summary>A child cannot start, because waiting parents hold all slots of its limit.</summary>
    Deadlock,

    /// <summary>No connected worker accepts the work.</summary>
    Unserved,

    /// <summary>The workers' code does not match the history.</summary>
    Mismatch,

    /// <summary>The code is unfinished, but waits for nothing durable.</summary>
    Stalled,

    /// <summary>See <see cref="Rows.OpenFailures"/>.</summary>
    Failed,
    Parked,
}

/// <summary>One thing that an instance or an entity waits for.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Text">Completes "It waits for". It has no times, because each reader shows those in its own way.</param>
internal sealed record Wait(WaitKind Kind, string Text)
{
    public WaitProblem? Problem { get; init; }

    /// <summary>The number by which an operator names an activity. Between two attempts of a retry policy, it is the timer's.</summary>
    public int? TaskId { get; init; }

    /// <summary>Whether a worker has the work now.</summary>
    public bool IsRunning { get; init; }

    /// <summary>The name of the activity, also between two attempts.</summary>
    public string? Activity { get; init; }

    /// <summary>The ID of the child or the entity.</summary>
    public string? Target { get; init; }

    /// <summary>The stream whose state a step waits for.</summary>
    public Dispatch.AwaitedStream? Stream { get; init; }

    /// <summary>The instance that has locked the entity.</summary>
    public string? LockHolder { get; init; }

    /// <summary>0 if it is not known.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>0 unless the wait ends at a fixed time.</summary>
    public long UntilUnixMs { get; init; }
}

/// <summary>How much is read to find an instance's waits.</summary>
/// <param name="Shown">How many waits the result has.</param>
/// <param name="Items">How many work items are read.</param>
/// <param name="HistoryChunks">How many of the history's last chunks are read. A turn usually adds one.</param>
internal sealed record WaitDepth(int Shown, int Items, long HistoryChunks)
{
    public static WaitDepth ForList { get; } = new(Shown: 1, Items: 200, HistoryChunks: 48);

    public static WaitDepth ForOne { get; } = new(Shown: 100, Items: 20_000, HistoryChunks: long.MaxValue);

    /// <summary>For choosing the activities that an operator's change applies to.</summary>
    public static WaitDepth ForChange { get; } = new(Shown: int.MaxValue, Items: int.MaxValue, HistoryChunks: 48);

    /// <summary>Whether to leave out workers' addresses and other instances' IDs, for a user who may not read all workflows.</summary>
    public bool HidesOthers { get; init; }
}
