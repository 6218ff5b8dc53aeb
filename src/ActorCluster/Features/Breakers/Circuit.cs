namespace ActorCluster.Breakers;

/// <summary>
/// One life of a dependency's actor, as callers see it without sending a message. A call belongs to the life that has let it in, so its
/// outcome cannot end a later one. The breaker's lock guards the properties.
/// </summary>
internal sealed class Circuit(Breaker breaker)
{
    public Breaker Breaker => breaker;

    public Thresholds Thresholds { get; } = new(breaker.Rule);

    /// <summary>Whether the actor was started after a back-off, and no probe has succeeded yet.</summary>
    public bool IsOnTrial { get; set; }

    public bool HasProbe { get; set; }

    /// <summary>The failure for which the supervisor has stopped the actor.</summary>
    public CallFailure? Cause { get; set; }
}
