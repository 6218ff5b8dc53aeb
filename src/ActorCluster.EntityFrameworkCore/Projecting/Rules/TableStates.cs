using System.Collections.Immutable;

namespace ActorCluster.EntityFrameworkCore.Projecting.Rules;

/// <summary>The code that has written a table's rows, as one instance sees it.</summary>
internal enum RowAuthor
{
    /// <summary>This build, or a running one whose declared version is not lower.</summary>
    Accepted,

    /// <summary>Another build, in a table whose builds have no order.</summary>
    Other,

    /// <summary>A lower version, or one that no instance reports any more.</summary>
    Superseded,
}

/// <param name="IsOwner">Whether this instance holds the table's lock.</param>
/// <param name="IsAuthorAlive">Whether the rows' owner was seen to work or to renew its lock.</param>
/// <param name="WaitedFor">How long this instance has waited for the lock.</param>
internal readonly record struct LockFacts(bool IsOwner, bool IsAuthorAlive, TimeSpan WaitedFor);

/// <summary>What a new owner has found out.</summary>
/// <param name="End">The topic's end.</param>
/// <param name="FirstOffset">The topic's first offset.</param>
/// <param name="HasOthersRows">Whether another build has written rows.</param>
/// <param name="Rewound">The progress at a position from before a restore; null unless the topic has gone back.</param>
internal sealed record TakeoverFacts(TopicEnd End, long FirstOffset, bool HasOthersRows, ProjectionProgress? Rewound)
{
    /// <summary>Whether the log lacks an erasure that the rows have followed.</summary>
    public bool IsErasureUndone { get; init; }
}

/// <summary>An owner's work beside new events.</summary>
internal enum TableStep
{
    RetryParked,
    FollowErasures,

    /// <summary>Compares the next streams of the check.</summary>
    Check,

    /// <summary>Compares some streams of a random place in the topic, whether they have rows or not.</summary>
    Sample,
}

/// <summary>What an owner remembers beside the stored progress. Times count from its takeover.</summary>
internal sealed record RunState(Guid RetryRequest)
{
    public TimeSpan CheckAt { get; init; }

    public int StepRows { get; init; } = TableMachine.MinStepRows;

    /// <summary>The streams that this owner's comparisons have found right.</summary>
    public long RightStreams { get; init; }

    public int SampledPlaces { get; init; }

    public TimeSpan RetryAt { get; init; }

    public int Retries { get; init; }

    public long? RetriedAtPosition { get; init; }
}

internal enum WaitCause
{
    Restore,
    Takeover,
    Emptied,
    Check,
    Erasure,
    Events,
}

/// <summary>Why a wait goes on. Two equal ones mean that there was no progress between them.</summary>
internal sealed record Obstacle(WaitCause Cause, long Mark = 0, Guid Step = default)
{
    /// <summary>An erasure waits for the events before it, so those count as steps toward it.</summary>
    public long Position { get; init; }
}

/// <summary>One call of <c>WaitAsync</c>. Times count from the call.</summary>
/// <param name="MayTakeOver">Whether this instance's host runs, so that it takes the table over from a build that has ended.</param>
/// <param name="StuckTimeout">How long it waits without progress if this instance knows of no failure.</param>
internal sealed record WaitState(bool MayTakeOver, TimeSpan StuckTimeout)
{
    public bool AcceptsParked { get; init; }

    public bool AcceptsOutdated { get; init; }

    /// <summary>Whether it returns during a check that <see cref="RowCheck.IsPrecaution"/>.</summary>
    public bool AcceptsSample { get; init; }

    public bool IsForOneRow { get; init; }

    /// <summary>Null while the position is an earlier tenant's or from before a restore, and must not pass for progress.</summary>
    public TopicEnd? Target { get; init; }

    /// <summary>The table's last erasure when the target was read.</summary>
    public long? FirstErasure { get; init; }

    public long? UndecidedThrough { get; init; }

    /// <summary>The position never reaches the target if the last events were erased.</summary>
    public bool IsTailErased { get; init; }

    public TimeSpan TailReadAt { get; init; }

    public Obstacle? Obstacle { get; init; }

    /// <summary>How far the table has come with each cause during this wait.</summary>
    public ImmutableDictionary<WaitCause, long> HighestMarks { get; init; } = [];

    /// <summary>The table's owner at the last poll.</summary>
    public Guid Owner { get; init; }

    /// <summary>How often the owner has changed since a mark has risen.</summary>
    public int IdleTakeovers { get; init; }

    public int IdlePolls { get; init; }

    public TimeSpan MovedAt { get; init; }
}

/// <summary>What one poll of a wait has found.</summary>
internal sealed record WaitFacts(ProjectionProgress Progress, RowAuthor Author, LockFacts Lock, bool HasFailure, TimeSpan Now)
{
    /// <summary>Whether the awaited row has the caller's write; null until it is read.</summary>
    public bool? HasOwnRow { get; init; }
}

internal enum WaitVerdict
{
    Return,

    /// <summary>Throw if one of the caller's streams is parked, and otherwise return.</summary>
    RefuseParked,

    /// <summary>Ask again with <see cref="WaitFacts.HasOwnRow"/>.</summary>
    ReadOwnRow,

    /// <summary>Ask again with <see cref="WaitState.IsTailErased"/> and <see cref="WaitState.TailReadAt"/>.</summary>
    ReadTail,

    Pause,
    Stuck,
}
