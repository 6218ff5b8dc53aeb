using ActorCluster.Breakers;

namespace ActorCluster;

/// <summary>Guards calls to dependencies that may be down. Other features use the circuit breakers through this interface.</summary>
public interface ICallGuard
{
    /// <summary>Makes a call, unless the dependency's breaker is open.</summary>
    /// <param name="dependency">The breaker's name.</param>
    /// <param name="call">The call; an exception counts as a failure of the dependency.</param>
    /// <param name="cancellationToken">Cancels the call. A cancelled call counts as neither a success nor a failure.</param>
    /// <exception cref="BreakerOpenException">The breaker is open; the call was not made.</exception>
    Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken);

    /// <summary>Makes a call without the breaker's time limit. The call must end by itself.</summary>
    /// <inheritdoc cref="CallAsync{T}"/>
    internal Task<T> CallUnlimitedAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        CallAsync(dependency, call, cancellationToken);

    /// <summary>Removes the breaker of a dependency that this node no longer calls, unless an operator has isolated the breaker.</summary>
    internal void Forget(string dependency)
    {
    }
}

/// <summary>A call was not made, because the dependency's breaker refuses calls.</summary>
public sealed class BreakerOpenException : Exception
{
    public BreakerOpenException(string dependency, DateTimeOffset retryAt)
        : this(dependency, retryAt, BreakerState.Open)
    {
    }

    /// <param name="dependency">The breaker's name.</param>
    /// <param name="retryAt">When a call may go through again.</param>
    /// <param name="state">The breaker's state; closed if the call was refused because too many calls were in flight.</param>
    public BreakerOpenException(string dependency, DateTimeOffset retryAt, BreakerState state)
        : base(state switch
        {
            BreakerState.Closed => $"'{dependency}' has as many calls under way as its breaker allows: not called",
            BreakerState.Isolated => $"the breaker of '{dependency}' is isolated: not called until it is reset by hand",
            _ => $"the breaker of '{dependency}' is open: not called; try again at {retryAt:HH:mm:ss.fff} UTC",
        }) => (Dependency, RetryAt, State) = (dependency, retryAt, state);

    public string Dependency { get; }

    /// <summary>When a call may go through again.</summary>
    public DateTimeOffset RetryAt { get; }

    /// <summary>
    /// The breaker's state when it refused the call. Closed means that the breaker's limit of concurrent calls was reached.
    /// </summary>
    public BreakerState State { get; }

    /// <summary>Why the breaker last opened: the message of the last failure, on one line.</summary>
    public string? Reason { get; init; }
}
