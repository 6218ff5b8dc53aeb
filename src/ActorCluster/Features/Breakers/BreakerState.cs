namespace ActorCluster.Breakers;

/// <summary>The state of a circuit breaker.</summary>
public enum BreakerState
{
    /// <summary>Calls are made.</summary>
    Closed,

    /// <summary>Calls are refused.</summary>
    Open,

    /// <summary>One call is made, to see; the others are refused.</summary>
    HalfOpen,

    /// <summary>Calls are refused until the breaker is reset by hand.</summary>
    Isolated,
}
