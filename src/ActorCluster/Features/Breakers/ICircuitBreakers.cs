namespace ActorCluster.Breakers;

/// <summary>The circuit breakers of a node, for programs that have them injected.</summary>
public interface ICircuitBreakers : ICallGuard
{
    /// <inheritdoc cref="CircuitBreakers.Status"/>
    IReadOnlyList<BreakerStatus> Status();

    /// <summary>Refuses all calls to a dependency from now on, until <see cref="Reset"/> or until this process ends.</summary>
    /// <param name="dependency">The breaker's name. One that has made no call yet refuses its first.</param>
    BreakerStatus Isolate(string dependency) => throw new NotSupportedException();

    /// <summary>Closes a breaker that is open or isolated, and forgets what has opened it.</summary>
    /// <param name="dependency">The breaker's name.</param>
    /// <returns>The breaker; null if there is none with this name, because no call was made.</returns>
    BreakerStatus? Reset(string dependency) => throw new NotSupportedException();
}
