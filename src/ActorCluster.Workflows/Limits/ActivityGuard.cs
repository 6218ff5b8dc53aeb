namespace ActorCluster.Workflows;

/// <summary>
/// Protects the dependency that an activity calls: a circuit breaker for each instance of the service, a timeout, and optionally a limit.
/// Declare it with <see cref="ActivityGuards.GuardActivity{TActivity}"/>. Times range from a millisecond to a day.
/// </summary>
public sealed record ActivityGuard
{
    /// <summary>
    /// The time for one attempt, including a probe. After it, the attempt's token is canceled and the attempt counts as failed. A call's
    /// own <see cref="ActivityExtensions.WithTimeout"/> takes precedence.
    /// </summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>
    /// How many attempts in a row must fail on an instance to open its circuit: from 1 to 1000, and 5 by default. Up to 50 retries do
    /// not count if other calls have succeeded there since their calls first failed.
    /// </summary>
    public int MaxFailures { get; init; } = 5;

    /// <summary>How long the circuit stays open before a probe; 5 seconds by default.</summary>
    public TimeSpan ResetAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Each failed probe doubles that time, up to this; 30 seconds by default. A lower value means no doubling.</summary>
    public TimeSpan MaxResetAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The limit across all instances, as in <see cref="FlowControl.LimitActivity"/>; null for none.</summary>
    public FlowLimit? Limit { get; init; }
}
