namespace ActorCluster.Client.Wire;

/// <summary>One activity's value in <see cref="WorkerProtocol.BreakersHeader"/>.</summary>
internal readonly record struct BreakerDeclaration(long TimeoutMs, int MaxFailures, long ResetAfterMs, long MaxResetAfterMs);
