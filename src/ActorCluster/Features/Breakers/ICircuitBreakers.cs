namespace ActorCluster.Breakers;

/// <summary>The circuit breakers of a node, for programs that have them injected.</summary>
public interface ICircuitBreakers : ICallGuard
{
    /// <summary>Makes a call, or returns a fallback if the breaker refuses it. A call that is made and fails still throws.</summary>
    /// <param name="dependency">The breaker's name.</param>
    /// <param name="call">The call; an exception counts as a failure of the dependency.</param>
    /// <param name="fallback">Gets the refusal, and gives the result in the call's place.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<T> CallAsync<T>(
        string dependency,
        Func<CancellationToken, Task<T>> call,
        Func<BreakerOpenException, T> fallback,
        CancellationToken cancellationToken) => CircuitBreakers.CallOrFallBackAsync(this, dependency, call, fallback, cancellationToken);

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
