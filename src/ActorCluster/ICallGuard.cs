using ActorCluster.Breakers;

namespace ActorCluster;

/// <summary>Makes calls to dependencies that may be down: what the circuit breakers offer to other features.</summary>
public interface ICallGuard
{
    /// <summary>Makes a call, unless the dependency's breaker is open.</summary>
    /// <param name="dependency">The breaker's name.</param>
    /// <param name="call">The call; an exception counts as a failure of the dependency.</param>
    /// <param name="cancellationToken">The caller gives up, which counts neither way.</param>
    /// <exception cref="BreakerOpenException">The breaker is open; the call was not made.</exception>
    Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken);

    /// <summary>Makes a call that ends in its own time: the breaker's time limit does not cut it.</summary>
    /// <param name="dependency">As there.</param>
    /// <param name="call">As there; ends by itself.</param>
    /// <param name="cancellationToken">As there.</param>
    /// <exception cref="BreakerOpenException">As there.</exception>
    internal Task<T> CallUnlimitedAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        CallAsync(dependency, call, cancellationToken);

    /// <summary>This node calls the dependency no more. Its breaker goes, unless a person has isolated it.</summary>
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
    /// <param name="state">The breaker's state; closed if too many calls were under way.</param>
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

    /// <summary>The breaker's state when it refused the call. Closed: as many calls were under way as it allows.</summary>
    public BreakerState State { get; }

    /// <summary>Why the breaker last opened: the message of the last failure, on one line.</summary>
    public string? Reason { get; init; }
}
