namespace ActorCluster.Client;

/// <summary>
/// Elects one of an application's processes as their leader. An election is a lock whose holder publishes a value, and etcd's clients
/// can take part. It is unrelated to the leader of the cluster.
/// </summary>
public interface IElectionsClient
{
    /// <summary>Waits until this candidate leads. Dispose of the result to resign.</summary>
    /// <param name="name">The election. It uses the keys that begin with this name and a slash.</param>
    /// <param name="value">What observers see while this candidate leads, such as its address.</param>
    /// <param name="timeToLive">How long the leadership outlasts this process; null: 10 seconds.</param>
    /// <param name="cancellationToken">Withdraws the candidate.</param>
    /// <exception cref="ActorClusterException">No node could answer for the time to live.</exception>
    Task<IHeldLock> CampaignAsync(Bytes name, Bytes value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default);

    /// <summary>Changes the leader's value without a new election.</summary>
    /// <exception cref="ActorClusterException">The leadership has ended (<see cref="ErrorCodes.Conflict"/>).</exception>
    Task ProclaimAsync(IHeldLock leadership, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>The leader's key and value; null if there is no candidate.</summary>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<KeyValue?> GetLeaderAsync(Bytes name, CancellationToken cancellationToken = default);

    /// <summary>The current leader, then every change of leader or value, until canceled. Null means that there is no candidate.</summary>
    /// <exception cref="ActorClusterException">Compaction has overtaken the observer, or no node could be reached for a while.</exception>
    IAsyncEnumerable<KeyValue?> ObserveAsync(Bytes name, CancellationToken cancellationToken = default);
}
