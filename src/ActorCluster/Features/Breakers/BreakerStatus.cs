namespace ActorCluster.Breakers;

/// <summary>Where a breaker stands, and what it has counted since this process started.</summary>
/// <param name="Dependency">Its name.</param>
/// <param name="State">Closed, open, half-open or isolated.</param>
/// <param name="Openings">How often it opened.</param>
/// <param name="Succeeded">Calls that succeeded.</param>
/// <param name="Failed">Calls that failed.</param>
/// <param name="Refused">Calls that were not made: it was not closed, or too many were under way.</param>
public sealed record BreakerStatus(string Dependency, BreakerState State, long Openings, long Succeeded, long Failed, long Refused)
{
    /// <summary>Calls that took longer than <c>slow-call</c> allows, whether they succeeded or failed.</summary>
    public long Slow { get; init; }

    /// <summary>Calls that are under way.</summary>
    public int Active { get; init; }

    /// <summary>Why it last opened: the message of the last failure, on one line. Null if it never did, or was reset since.</summary>
    public string? Reason { get; init; }

    /// <summary>While it is open: when the next call is made.</summary>
    public DateTimeOffset? RetryAt { get; init; }
}

/// <summary>On the system's event stream: a breaker changed its state.</summary>
public sealed record BreakerStateChanged(string Dependency, BreakerState From, BreakerState To)
{
    /// <summary>The breaker after the change, with the reason and all counts.</summary>
    public BreakerStatus? Status { get; init; }
}
