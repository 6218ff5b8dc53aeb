namespace ActorCluster.Client.Administration;

/// <summary>The state of a circuit breaker.</summary>
public enum BreakerPosition
{
    /// <summary>Calls are made.</summary>
    Closed,

    /// <summary>Calls are refused.</summary>
    Open,

    /// <summary>One call is made as a probe; the others are refused.</summary>
    HalfOpen,

    /// <summary>Calls are refused until the breaker is reset.</summary>
    Isolated,
}

/// <summary>The breakers of the nodes that have answered.</summary>
/// <param name="Breakers">One for each node and dependency.</param>
/// <param name="Errors">One message for each node that has not answered.</param>
public sealed record BreakerReports(IReadOnlyList<BreakerReport> Breakers, IReadOnlyList<string> Errors);

/// <summary>One circuit breaker at one node. It counts since the node's start.</summary>
/// <param name="Node">The node.</param>
/// <param name="Name">The dependency.</param>
/// <param name="State">Whether calls are made.</param>
public sealed record BreakerReport(string Node, string Name, BreakerPosition State)
{
    /// <summary>Why it last opened; null if it never did, was reset since, or the caller may not see it.</summary>
    public string? Reason { get; init; }

    /// <summary>While it is open: when the next call is made.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>How often it has opened.</summary>
    public long Openings { get; init; }

    /// <summary>Calls in flight.</summary>
    public long Active { get; init; }

    /// <summary>Calls that succeeded.</summary>
    public long Succeeded { get; init; }

    /// <summary>Calls that failed.</summary>
    public long Failed { get; init; }

    /// <summary>Calls that took longer than <c>slow-call</c> allows.</summary>
    public long Slow { get; init; }

    /// <summary>Calls that were not made.</summary>
    public long Refused { get; init; }
}
