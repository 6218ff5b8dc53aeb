namespace ActorCluster.Core;

/// <summary>One change that a command makes to the replicated state. Each feature defines its own operations.</summary>
internal abstract record Operation;

/// <summary>The result of an operation.</summary>
internal abstract record OperationResult;

/// <summary>A read-only request to the replicated state.</summary>
internal abstract record Query;

/// <summary>The result of a query.</summary>
internal abstract record QueryResult;

/// <summary>
/// The refusal of an operation or a query. A rejection is an expected result, and is the same on every node. A rejected command changes
/// nothing.
/// </summary>
/// <param name="Reason">The kind of rule that the request breaks.</param>
/// <param name="Message">What happened, where, and what to do.</param>
internal sealed record Rejection(RejectionReason Reason, string Message)
{
    /// <summary>Whether the conflict is with an event that its member no longer holds, and not with a condition.</summary>
    internal bool IsDeliveryEnded { get; init; }

    /// <summary>The condition that is false, as <see cref="FailedConditions"/> names it; null for any other cause.</summary>
    internal string? Condition { get; init; }
}

/// <summary>Why the state machine rejects an operation or a query.</summary>
internal enum RejectionReason
{
    /// <summary>The request is malformed; a retry does not help.</summary>
    Invalid,

    /// <summary>The request names something that does not exist.</summary>
    NotFound,

    /// <summary>The target of the request already exists, or has changed in the meantime.</summary>
    Conflict,

    /// <summary>The requested revision has been compacted.</summary>
    Compacted,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision,

    /// <summary>The state is being prepared for such requests; a retry helps.</summary>
    NotReady,
}
