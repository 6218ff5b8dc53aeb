namespace ActorCluster.Client.Administration;

/// <summary>
/// Circuit breakers. Each node has its own, so a call goes to every endpoint of this client, or in-process to every member.
/// </summary>
public interface IBreakersClient
{
    /// <summary>The breakers of each node. A node has one for each dependency that it has called.</summary>
    /// <exception cref="ActorClusterException">No node has answered.</exception>
    Task<BreakerReports> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Makes a breaker refuse all calls, until it is reset or its node's process ends. Repeating this is safe.</summary>
    /// <returns>The breaker at each node.</returns>
    /// <exception cref="OutcomeUnknownException">Not every node has confirmed the change, but some may have made it.</exception>
    /// <exception cref="ActorClusterException">No node has made the change.</exception>
    Task<IReadOnlyList<BreakerReport>> IsolateAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Closes a breaker that is open or isolated. Repeating this is safe.</summary>
    /// <returns>The breaker at each node that has it.</returns>
    /// <exception cref="OutcomeUnknownException">Not every node has confirmed the change, but some may have made it.</exception>
    /// <exception cref="ActorClusterException">No node has made the change, or none has this breaker.</exception>
    Task<IReadOnlyList<BreakerReport>> ResetAsync(string name, CancellationToken cancellationToken = default);
}
