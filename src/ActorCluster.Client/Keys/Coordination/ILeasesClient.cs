namespace ActorCluster.Client;

/// <summary>Leases: keys that disappear when their owner does, or after a time.</summary>
public interface ILeasesClient
{
    /// <summary>Creates a lease.</summary>
    /// <param name="timeToLive">How long it lasts without a renewal. Rounded up to whole seconds, and to at least two.</param>
    /// <param name="keepAlive">Whether it is renewed in the background until it is disposed.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<IKeyLease> GrantAsync(TimeSpan timeToLive, bool keepAlive = true, CancellationToken cancellationToken = default);

    /// <summary>Renews a lease that exists, now and in the background until it is disposed.</summary>
    /// <param name="id">The lease's <see cref="IKeyLease.Id"/>.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">The lease has ended (<see cref="ErrorCodes.NotFound"/>), or no node can answer.</exception>
    Task<IKeyLease> KeepAliveAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>Describes a lease without renewing it; null if it has ended or never existed.</summary>
    /// <exception cref="ActorClusterException">No node can answer, or the user may not read the lease's keys.</exception>
    Task<LeaseSummary?> GetAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>The IDs of all leases, in the order in which they would expire.</summary>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<IReadOnlyList<long>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Ends any process's lease now and deletes its keys. A lease that has ended already is no error.</summary>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task RevokeAsync(long id, CancellationToken cancellationToken = default);
}

/// <summary>The state of a lease.</summary>
/// <param name="Id">Its ID.</param>
/// <param name="TimeToLive">How long it lasts without a renewal.</param>
/// <param name="Remaining">The time until it expires, in whole seconds.</param>
/// <param name="Keys">The keys that are deleted with it.</param>
public sealed record LeaseSummary(long Id, TimeSpan TimeToLive, TimeSpan Remaining, IReadOnlyList<Bytes> Keys);

/// <summary>A lease. Its keys are deleted when it is disposed, or when it was not renewed for its time to live.</summary>
public interface IKeyLease : IAsyncDisposable
{
    /// <summary>Its ID. Command lines show it in hexadecimal.</summary>
    long Id { get; }

    /// <summary>How long it lasts without a renewal.</summary>
    TimeSpan TimeToLive { get; }

    /// <summary>
    /// Canceled when the lease may have ended: no renewal was confirmed in time, a renewal has found it revoked, or it was disposed.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>Writes a key that is deleted when this lease ends.</summary>
    /// <inheritdoc cref="IKeysClient.PutAsync" />
    Task<long> PutAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Ends the lease now and deletes its keys. A lease that has ended already is no error.</summary>
    /// <exception cref="ActorClusterException">No node can answer. The lease runs out by itself.</exception>
    Task RevokeAsync(CancellationToken cancellationToken = default);
}
